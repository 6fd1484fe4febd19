import { expect, test } from "vitest";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { readPriorityClass } from "../../../src/kubernetes/objects/read-priority-class.js";
import { configureRequest } from "../../../src/protocol/config/index.js";
import { aConfig } from "../../../src/testing/index.js";
import { disagreements } from "../support/agreement.js";
import { aPod, FakeKubernetes } from "../support/fake-kubernetes.js";

const prod = { queueName: "root.prod" };

/** A node of 4 cores, of which 2 are promised to the queue `prod`; others hold them all. */
function aFullCluster(...pods: readonly PodFacts[]): FakeKubernetes {
  const cluster = new FakeKubernetes(aConfig("root.a", "root.prod guaranteed vcore=2000"));
  cluster.addNode("n1", "vcore=4000 pods=10");
  const annotations = { "yunikorn.apache.org/allow-preemption": "false" };
  const priorityClass = readPriorityClass({ metadata: { name: "spared", annotations } });
  cluster.tell({ kind: "priorityClass", priorityClass });
  cluster.put(...pods);
  cluster.settle();
  cluster.log.splice(0);
  return cluster;
}

const size = "vcore=2000 pods=1";

test("the eviction message names the preemptor, its queue and the rule", () => {
  const cluster = aFullCluster(aPod("old", size), aPod("new", size, { createdAt: 1000 }));
  cluster.put(aPod("p", size, prod));
  cluster.wait(60_000);
  expect(cluster.log).toEqual([
    'evicted new: preempted by pod "default/p": its queue is below its guarantee ' +
      "(queue root.prod, rule guarantee)",
    "p to n1",
  ]);
  expect(disagreements(cluster)).toEqual([]);
});

test("a spared priority class is preempted last, and preemptionPolicy Never waits", () => {
  const spared = { createdAt: 1000, priorityClassName: "spared" };
  const cluster = aFullCluster(aPod("old", size), aPod("new", size, spared));
  cluster.put(aPod("patient", size, { ...prod, mayPreempt: false }));
  cluster.wait(60_000);
  expect(cluster.log).toEqual([]);
  cluster.remove("uid-patient");
  cluster.put(aPod("p", size, prod));
  cluster.wait(60_000);
  expect(cluster.log).toEqual([expect.stringMatching(/^evicted old/), "p to n1"]);
});

test("the preemptor is bound only after its victim is gone", () => {
  const cluster = aFullCluster(aPod("old", size), aPod("new", size, { createdAt: 1000 }));
  cluster.put(aPod("p", size, prod));
  cluster.now += 60_000;
  expect(cluster.react()).toMatchObject([{ kind: "evict", cause: "Preempted" }]);
  cluster.change("new", { isLeaving: true });
  expect(cluster.react()).toEqual([]);
  cluster.remove("uid-new");
  expect(cluster.react()).toMatchObject([{ kind: "bind", nodeName: "n1" }]);
});

test("quota preemption starts after its delay", () => {
  const queuesWith = (vcore: number) => `
partitions:
  - name: default
    preemption: { quotapreemptionenabled: true }
    queues:
      - name: root
        submitacl: "*"
        queues:
          - name: a
            resources: { max: { vcore: ${vcore} } }
            properties: { quota.preemption.delay: 10m }
`;
  const cluster = aFullCluster(aPod("old", size), aPod("new", size, { createdAt: 1000 }));
  cluster.configureBy(configureRequest(queuesWith(4)));
  cluster.settle();
  cluster.configureBy(configureRequest(queuesWith(2)));
  cluster.wait(9 * 60_000);
  expect(cluster.log).toEqual([]);
  cluster.wait(2 * 60_000);
  expect(cluster.log).toEqual([
    "evicted new: the queue is above its maximum (queue root.a, rule quota)",
  ]);
});
