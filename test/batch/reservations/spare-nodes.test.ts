// Packing puts the first member on the fullest node, which can spread a gang over all nodes.
import { expect, test } from "vitest";
import { Cluster, hour, minute, nodesOf, selecting } from "../support/cluster.js";

test.each([
  { used: [4, 6], members: 2, nodes: ["n1", "n1"] },
  { used: [4, 4, 6], members: 4, nodes: ["n1", "n1", "n2", "n2"] },
  { used: [4, 6], members: 3, nodes: [] },
])(
  "a long gang of $members starts if it fits the spare nodes: $used",
  ({ used, members, nodes }) => {
    const cluster = new Cluster(nodesOf(used.length, 8));
    for (const [i, size] of used.entries())
      cluster.tasks(`running${i}`, "a", 1, size, { on: [i + 1], limit: hour, runs: hour });
    cluster.tasks("holder", "a", 1, 8, { limit: hour });
    cluster.gang("long", "a", [[members, 2]], { limit: 9 * hour });
    expect(cluster.nodesOf("long")).toEqual(nodes);
    cluster.wait(hour);
    expect(cluster.running("holder")).toBe(1);
  },
);

test("a job takes the node of a holder's launcher although it prefers that of its worker", () => {
  const [gpuNode, cpuNode] = [{ size: { gpu: 8, vcore: 8 } }, { size: { vcore: 8 } }];
  const cluster = new Cluster([gpuNode, cpuNode, cpuNode]);
  for (const [i, size] of [{ gpu: 8, vcore: 6 }, { vcore: 2 }, { vcore: 8 }].entries())
    cluster.tasks(`running${i}`, "a", 1, size, { on: [i + 1], limit: hour, runs: hour });
  cluster.gang("holder", "a", [
    [1, gpuNode.size],
    [1, cpuNode.size],
  ]);
  expect(cluster.partition.reservations).toMatchObject([{ nodes: ["n1", "n2"] }]);
  cluster.tasks("long", "a", 1, { vcore: 2 }, { limit: 9 * hour });
  expect(cluster.nodesOf("long")).toEqual(["n2"]);
  cluster.wait(hour);
  expect(cluster.running("holder")).toBe(2);
});

test("a job takes the node of a holder that can move, although it prefers that of one that cannot", () => {
  const pools = ["x", "y", "y"].map((pool) => ({
    size: { gpu: 8, vcore: 8 },
    attributes: { pool },
  }));
  const cluster = new Cluster(
    [...pools, { size: { vcore: 64 } }],
    { a: {} },
    { constraints: true },
  );
  for (const [i, gpus] of [7, 6, 8].entries())
    cluster.tasks(`running${i}`, "a", 1, gpus, { on: [i + 1], limit: hour, runs: hour });
  // The gang has spare slots only for its launcher.
  const groups = [
    [1, 8, selecting({ pool: "x" })],
    [1, { vcore: 1 }, selecting({ pool: "x" })],
  ];
  cluster.gang("tied", "a", groups, { limit: hour });
  cluster.tasks("movable", "a", 1, 8, { limit: hour, tags: selecting({ pool: "y" }) });
  expect(cluster.partition.reservations).toMatchObject([{ nodes: ["n1"] }, { nodes: ["n2"] }]);
  cluster.tasks("long", "a", 1, 1, { limit: 9 * hour });
  expect(cluster.nodesOf("long")).toEqual(["n2"]);
  cluster.wait(hour);
  expect([cluster.running("tied"), cluster.running("movable")]).toEqual([2, 1]);
});

/** A task has reserved node 1. Nodes 2 and 3 are spare for it, until a long job starts on node 3. */
function withOneSpareNodeLeft(): Cluster {
  const cluster = new Cluster(nodesOf(3, 8));
  for (const [i, size] of [4, 6, 7].entries())
    cluster.tasks(`running${i}`, "a", 1, size, { on: [i + 1], limit: hour, runs: hour });
  cluster.tasks("holder", "a", 1, 8, { limit: hour });
  cluster.wait(minute);
  cluster.tasks("first", "a", 1, 1, { limit: 9 * hour });
  expect(cluster.nodesOf("first")).toEqual(["n3"]);
  return cluster;
}

test("a start on a node that is not reserved does not have the holder planned again", () => {
  expect(withOneSpareNodeLeft().reservationOf("holder")).toMatchObject({ plannedAt: 0, spare: 2 });
});

test.each([
  { members: 2, nodes: ["n1", "n1"] },
  { members: 3, nodes: [] },
])(
  "after that start, a gang of $members gets only the spare node that is left",
  ({ members, nodes }) => {
    const cluster = withOneSpareNodeLeft();
    cluster.gang("long", "a", [[members, 2]], { limit: 9 * hour });
    expect(cluster.nodesOf("long")).toEqual(nodes);
    cluster.wait(hour);
    expect(cluster.waitOf("holder")).toBe(hour);
  },
);
