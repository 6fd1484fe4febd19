import { expect, test } from "vitest";
import { guideJob } from "../support/guide-job.js";
import { exits } from "../support/kubelet-statuses.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";

test("a gang whose pods are all recreated after a node loss gets the next free node", () =>
  SimulatedCluster.run(6, async (cluster) => {
    const annotations = { "ganger/disruption": "gang" };
    const gang = cluster.submit("a", "train", {
      members: 4,
      kind: "StatefulSet",
      retries: Infinity,
      annotations,
    });
    for (const hours of [1, 2, 10, 10, 10, 10]) {
      await cluster.wait(5000);
      cluster.submit("b", `other${cluster.jobs.length}`, { runMs: hours * hour });
    }
    await cluster.wait(30 * minute);
    const pods = [...gang.pods];
    cluster.removeNode(pods[0].spec.nodeName);
    for (const pod of pods) cluster.deletePod(pod);
    await cluster.wait(31 * minute);
    expect(cluster.running(gang)).toBe(4);
  }));

test.each([
  ["a lowered max", '{ name: a, resources: { max: { "nvidia.com/gpu": 8 } } }'],
  ["a removed queue", "{ name: c }"],
])("after %s and a change of leader, a gang keeps its nodes and gains none", (_, queue) =>
  SimulatedCluster.run(4, async (cluster) => {
    const annotations = { "application.create.force": "true" };
    const gang = cluster.submit("a", "train", { members: 3, annotations });
    await cluster.wait(minute);
    cluster.setQueues(`
partitions:
  - name: default
    placementrules: [{ name: tag, value: namespace }]
    queues: [{ name: root, submitacl: "*", queues: [${queue}, { name: b }] }]`);
    cluster.changeLeader();
    const second = cluster.submit("a", "more", { members: 2, gpus: 4, annotations });
    const other = cluster.submit("b", "other", { members: 3 });
    await cluster.wait(minute);
    expect([gang, second, other].map((job) => cluster.running(job))).toEqual([3, 0, 0]);
    cluster.deletePod([...gang.pods][0]);
    await cluster.wait(minute);
    expect(cluster.running(gang)).toBe(2);
  }),
);

test.each([
  ["the guide's Job keeps its nodes through five crashes", guideJob, 5],
  [
    "a Job with a high backoffLimit loses its nodes",
    { ...guideJob, isIndexed: false, retries: 99 },
    0,
  ],
])("with eight members, %s", (_, options, expected) =>
  SimulatedCluster.run(8, async (cluster) => {
    const gang = cluster.submit("a", "train", { ...options, members: 8, runMs: 2 * hour });
    await cluster.wait(15 * minute);
    for (let i = 0; i < 8; i++) cluster.submit("b", `other${i}`, { runMs: 2 * hour });
    let restarts = 0;
    for (; restarts < 5; restarts++) {
      for (const pod of [...gang.pods]) cluster.report(pod, exits(1, "Error"));
      await cluster.wait(15 * minute);
      if (!gang.work) break;
    }
    expect(restarts).toBe(expected);
    await cluster.wait(5 * hour);
    expect(cluster.jobs.filter(({ outcome }) => outcome !== "succeeded")).toEqual([]);
  }),
);
