import { expect, test } from "vitest";
import { aConfig } from "../../../src/testing/index.js";
import { slow } from "../../support/tiers.js";
import { aPod, FakeKubernetes, gangPods } from "../support/fake-kubernetes.js";

const size = "vcore=1000 pods=1";

function aCluster(): FakeKubernetes {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "vcore=9000 pods=10");
  return cluster;
}

test("a late member that the core rejects blocks no other pod", () => {
  const cluster = aCluster();
  const [first, late] = gangPods("g", 2, size);
  if (first === undefined || late === undefined) throw new Error("a gang has members");
  cluster.put({ ...first, nodeName: "n1" }, aPod("p", size, { applicationID: "others" }));
  cluster.settle();
  cluster.put({ ...late, priority: 2 ** 40 });
  cluster.put(aPod("q", size, { applicationID: "others" }));
  cluster.settle();
  expect(cluster.log).toEqual(["p to n1", "q to n1"]);
});

test("a pod that is given to another application counts there", () => {
  const cluster = aCluster();
  cluster.put(aPod("p", size, { applicationID: "a" }), aPod("q", size, { applicationID: "a" }));
  cluster.settle();
  cluster.change("p", { applicationID: "b" });
  cluster.settle();
  const [partition] = cluster.shim.state.partitions;
  const applications = [...(partition?.applications.rows() ?? [])];
  const held = applications.map(({ submission, allocations }) => [
    submission.id,
    [...allocations.keys()],
  ]);
  expect(held.sort()).toEqual([
    ["a", ["uid-q"]],
    ["b", ["uid-p"]],
  ]);
  cluster.change("q", { hasEnded: true });
  cluster.change("p", { hasEnded: true });
  cluster.settle();
  expect(cluster.log).toEqual(["p to n1", "q to n1"]);
});

test("a deleted node is dropped with its last pod", () => {
  const cluster = aCluster();
  cluster.put(aPod("p", size));
  cluster.settle();
  cluster.removeNode("n1");
  cluster.settle();
  expect([...cluster.book.nodes.keys()]).toEqual(["n1"]);
  cluster.remove("uid-p");
  cluster.settle();
  expect([...cluster.book.nodes.keys()]).toEqual([]);
});

test(
  "a start that takes several calls of the core binds nothing before it knows all pods",
  slow,
  () => {
    const cluster = aCluster();
    const bound = { nodeName: "n1", schedulerName: "other" };
    const others = Array.from({ length: 2500 }, (_, i) => aPod(`other-${i}`, "vcore=1", bound));
    cluster.put(aPod("p", size), ...others, aPod("last", "vcore=6000", bound));
    expect(cluster.react()).toEqual([]);
    cluster.remove("uid-last");
    expect(cluster.react()).toMatchObject([{ kind: "bind" }]);
  },
);
