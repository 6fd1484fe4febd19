import { expect, test } from "vitest";
import type { Request } from "../../../src/core/contract/input.js";
import type { Change } from "../../../src/kubernetes/cache/change.js";
import { ClusterBook } from "../../../src/kubernetes/cache/cluster-book.js";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { toRequests } from "../../../src/kubernetes/reconcile/to-requests.js";
import { aConfig, resources } from "../../../src/testing/index.js";
import { disagreements } from "../support/agreement.js";
import { aPod, FakeKubernetes } from "../support/fake-kubernetes.js";

const theirs = { schedulerName: "other", nodeName: "n1" };

function podIs(facts: Partial<PodFacts>): Change {
  return { kind: "pod", pod: aPod("p", "vcore=1", { ...theirs, ...facts }) };
}

function nodeIs(name: string): Change {
  const allocatable = resources("vcore=4");
  return { kind: "node", node: { name, allocatable, isSchedulable: true, labels: {}, taints: [] } };
}

function words(request: Request): string {
  if (request.kind === "allocation") {
    const { allocationKey, resourcePerAlloc, nodeID } = request;
    return `${allocationKey} holds ${resourcePerAlloc["vcore"]} of ${nodeID}`;
  }
  if (request.kind !== "releaseAllocation") return request.kind;
  return `${request.allocationKey} of "${request.applicationID}" is gone`;
}

test("a pod of another scheduler is one small request whenever it comes, changes or goes", () => {
  const book = new ClusterBook({ schedulerName: "ganger", gatherMs: 0, startGate: "fit" });
  toRequests(book, [nodeIs("n1"), nodeIs("n2")], 0);
  const steps: readonly (readonly [Change, readonly string[]])[] = [
    [podIs({ nodeName: null }), []],
    [podIs({}), ["uid-p holds 1 of n1"]],
    [podIs({ labels: { a: "b" } }), []],
    [podIs({ resources: resources("vcore=2") }), ["uid-p holds 2 of n1"]],
    [podIs({ hasEnded: true }), ['uid-p of "" is gone']],
    [{ kind: "podGone", uid: "uid-p" }, []],
  ];
  for (const [change, sent] of steps) {
    expect([change, toRequests(book, [change], 0).map(words)]).toEqual([change, sent]);
  }
});

test("the maximum of root is the capacity of the nodes, whatever runs there", () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "vcore=4000 pods=10");
  cluster.put(aPod("theirs", "vcore=3000 pods=1", theirs));
  cluster.settle();
  expect(cluster.shim.state.partitions[0]?.total).toEqual(resources("vcore=4000 pods=10"));
  cluster.put(aPod("large", "vcore=2000 pods=1"), aPod("small", "vcore=1000 pods=1"));
  cluster.settle();
  expect(cluster.log).toEqual(["small to n1"]);
});

test("a bound pod that the core rejects counts as foreign until it is accepted", () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "vcore=4000 pods=10");
  cluster.put(aPod("p", "vcore=3000 pods=1", { nodeName: "n1", priority: 2 ** 40 }));
  const size = resources("vcore=3000 pods=1");
  const node = () => cluster.shim.state.partitions[0]?.nodes.get("n1");
  cluster.settle();
  expect(disagreements(cluster)).toEqual([]);
  expect(node()).toMatchObject({ occupied: size, allocated: {} });
  cluster.change("p", { priority: 0 });
  cluster.settle();
  expect(disagreements(cluster)).toEqual([]);
  expect(node()).toMatchObject({ occupied: {}, allocated: size });
});
