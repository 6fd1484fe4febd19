import { expect, test } from "vitest";
import { gpu } from "../support/objects.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const queues = `
partitions:
  - name: default
    placementrules: [{ name: tag, value: namespace }]
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: a, resources: { guaranteed: { ${gpu}: 8 } } }
          - { name: b, resources: { guaranteed: { ${gpu}: 8 } } }`;

/** Of a node's 32, by the GPUs of a pod. Pods with 2 and with 3 GPUs do not fit a node together. */
const cores = { 2: "20", 6: "2", 3: "18", 5: "14" };

test("B-59 Jobs that fit their guarantees, but not beside each other, stop evicting each other", () =>
  SimulatedCluster.run(2, async (cluster) => {
    cluster.setQueues(queues);
    const put = cluster.put.bind(cluster);
    cluster.put = (object, type) => {
      const requests = object.spec?.containers?.[0].resources.requests;
      if (requests) requests.cpu = cores[requests[gpu]];
      put(object, type);
    };
    for (const [namespace, gpus] of [
      ["a", 2],
      ["a", 6],
      ["b", 3],
      ["b", 5],
    ]) {
      cluster.submit(namespace, `j${gpus}`, {
        members: 2,
        gpus,
        annotations: { "ganger/disruption": "gang" },
      });
      await cluster.wait(minute / 10);
    }
    await cluster.wait(hour);
    // Four reclaims, each of two gangs of two.
    expect(cluster.messages.filter((text) => text.startsWith("Preempted"))).toHaveLength(16);
    expect(cluster.workingGpus).toBe(16);
  }));
