import { expect, test } from "vitest";
import type { NodeSelectorTerm } from "../../../src/constraints/index.js";
import type { PodObject } from "../../../src/kubernetes/objects/parsing/pod-object.js";
import { type PodFacts, readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { cordoned } from "../../../src/kubernetes/objects/read-node.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { aConfig } from "../../../src/testing/index.js";
import { disagreements } from "../support/agreement.js";
import { aPod, FakeKubernetes } from "../support/fake-kubernetes.js";

const onN1 = { key: "metadata.name", operator: "In", values: ["n1"] };

/** A pod as the DaemonSet controller makes it, but for what differs. */
function aDaemon(nodeSelectorTerms: readonly NodeSelectorTerm[], kind = "DaemonSet"): PodObject {
  const owner = { apiVersion: "apps/v1", kind, name: "agent", uid: "d-1", controller: true };
  const required = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
  return {
    metadata: { name: "agent-x", ownerReferences: [owner] },
    spec: { affinity: { nodeAffinity: required } },
  };
}

const rows: readonly (readonly [string, PodObject, string | null])[] = [
  ["for one node", aDaemon([{ matchFields: [onN1] }]), "n1"],
  ["of a Job that wants to run there", aDaemon([{ matchFields: [onN1] }], "Job"), null],
  ["for one of two", aDaemon([{ matchFields: [{ ...onN1, values: ["n1", "n2"] }] }]), null],
  ["for there or elsewhere", aDaemon([{ matchFields: [onN1] }, { matchExpressions: [] }]), null],
  ["for all but one", aDaemon([{ matchFields: [{ ...onN1, operator: "NotIn" }] }]), null],
  ["for any", aDaemon([]), null],
];

test.each(rows)("the node of a pod %s", (_, pod, node) => {
  expect(readPod(pod).requiredNode).toBe(node);
});

/** A pod of a DaemonSet for a node of a cluster that has two. */
function forNode(requiredNode: string, more: Partial<PodFacts> = {}): PodFacts {
  const matchFields = [{ ...onN1, values: [requiredNode] }];
  const { constraints } = readPod(aDaemon([{ matchFields }]));
  const tolerations = [{ key: cordoned.key, operator: "Exists", effect: cordoned.effect }];
  const about = {
    namespace: "kube-system",
    requiredNode,
    constraints: { ...constraints, tolerations },
  };
  return aPod(`agent-${requiredNode}`, "vcore=1000 pods=1", { ...about, ...more });
}

function aCluster(): FakeKubernetes {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  for (const name of ["n1", "n2"]) cluster.addNode(name, "vcore=4000 pods=10");
  return cluster;
}

test("daemon pods go to their nodes, also where these are cordoned", () => {
  const cluster = aCluster();
  cluster.addNode("n2", "vcore=4000 pods=10", { isSchedulable: false });
  cluster.put(forNode("n1"), forNode("n2"), forNode("n3"));
  cluster.settle();
  expect(cluster.log).toEqual(["agent-n1 to n1", "agent-n2 to n2"]);
  const [late] = waitingPods(cluster.shim, cluster.now);
  expect(late?.sentence).toMatch(/n3/);
  cluster.addNode("n3", "vcore=4000 pods=10");
  cluster.settle();
  expect(cluster.log.slice(2)).toEqual(["agent-n3 to n3"]);
  expect(disagreements(cluster)).toEqual([]);
});

test("a node is not reserved for a DaemonSet pod while it refuses that pod", () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  const taints = [{ key: "gpu", effect: "NoSchedule" }];
  cluster.addNode("n1", "vcore=4000 pods=10", { taints });
  const tolerant = { constraints: { tolerations: [{ operator: "Exists" }] } };
  cluster.put(aPod("full", "vcore=4000 pods=1", tolerant), forNode("n1"));
  cluster.settle();
  const [waiting] = waitingPods(cluster.shim, cluster.now);
  expect(waiting?.sentence).toBe(
    "n1, its required node, refuses it: untolerated taint gpu:NoSchedule",
  );
  cluster.change("full", { hasEnded: true });
  cluster.put(aPod("next", "vcore=1000 pods=1", tolerant));
  cluster.settle();
  expect(cluster.log).toEqual(["full to n1", "next to n1"]);
  cluster.addNode("n1", "vcore=4000 pods=10");
  cluster.settle();
  expect(cluster.log.slice(2)).toEqual(["agent-n1 to n1"]);
});

test("a DaemonSet pod preempts pods without a higher priority", () => {
  const cluster = aCluster();
  cluster.put(aPod("low", "vcore=4000 pods=1"), aPod("high", "vcore=4000 pods=1", { priority: 9 }));
  cluster.settle();
  const nodeOf = (name: string) => cluster.pods.get(`uid-${name}`)?.nodeName ?? "";
  const [low, high] = [nodeOf("low"), nodeOf("high")];
  cluster.put(forNode(low, { priority: 5 }), forNode(high, { priority: 5 }));
  cluster.settle();
  expect(cluster.log.slice(2)).toEqual([
    `evicted low: preempted by a job of another tenant: it can run only on this node ` +
      "(queue root.a, rule required-node)",
    `agent-${low} to ${low}`,
  ]);
});
