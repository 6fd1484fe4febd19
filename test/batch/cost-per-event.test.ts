// An event costs what it changes, however many other leaves and holders wait. Work is the count of
// the core's function calls and loop iterations.
import { beforeAll, describe, expect, test } from "vitest";
import { loadCountedCore } from "../support/counted-core.js";
import { slow } from "../support/tiers.js";
import { Cluster, hour, minute, nodesOf, range, selecting } from "./support/cluster.js";

let core: Awaited<ReturnType<typeof loadCountedCore>>;

function clusterOf(nodes, leaves: number, settings = {}): Cluster {
  const queues = Object.fromEntries(range(leaves).map((i) => [`q${i}`, settings]));
  return new Cluster(nodes, queues, { core, constraints: true });
}

const inPool = (pool: string, hours: number) => ({
  limit: hours * hour,
  tags: selecting({ pool }),
});

function workOfIdleCall(cluster: Cluster): number {
  cluster.wait(minute);
  cluster.send([]);
  return core.workOf(() => cluster.send([]));
}

/** Each leaf has jobs that wait for each of four full pools. */
function withFullPools(leaves: number): Cluster {
  const pools = range(5).map((i) => `p${i}`);
  const nodes = pools.flatMap((pool) => nodesOf(1, { gpu: 8, memory: 100 }, { pool }));
  const cluster = clusterOf([...nodes, ...nodesOf(1, { cpu: 8 })], leaves);
  const size = { gpu: 8, memory: 10 };
  for (const pool of pools) cluster.tasks(pool, "q0", 1, size, inPool(pool, 5));
  cluster.together(() => {
    for (const q of range(leaves))
      for (const i of range(8))
        cluster.tasks(`j${q}-${i}`, `q${q}`, 1, size, inPool(`p${i % 4}`, 1));
  });
  return cluster;
}

describe("the cost of an event", slow, () => {
  beforeAll(async () => {
    core = await loadCountedCore();
  });

  test("a call without requests reads little of each waiting leaf", () => {
    const [few, many] = [10, 30].map((leaves) => workOfIdleCall(withFullPools(leaves)));
    expect((many - few) / 20).toBeLessThan(170);
  });

  test.each([
    ["on a node without GPUs", "n6", { cpu: 1 }],
    ["in the spare memory of a reserved node", "n1", { memory: 1 }],
  ])("a foreign pod %s costs little more than such a call", (_, nodeID, resourcePerAlloc) => {
    const cluster = withFullPools(30);
    const idle = workOfIdleCall(cluster);
    const pod = { applicationID: "", allocationKey: "foreign" };
    for (const request of [
      { kind: "allocation", ...pod, nodeID, resourcePerAlloc, allocationTags: { foreign: "" } },
      { kind: "releaseAllocation", ...pod, terminationType: "STOPPED_BY_RM" },
    ])
      expect(core.workOf(() => cluster.send([request])) / idle).toBeLessThan(1.5);
  });

  test("a start does not review the holders of quota in other leaves", () => {
    const [few, many] = [10, 30].map((leaves) => {
      const cluster = clusterOf(nodesOf(leaves, 20, { pool: "a" }), leaves, { max: { gpu: 20 } });
      for (const name of ["running", "waiting"])
        for (const q of range(leaves).slice(1))
          cluster.tasks(`${name}${q}`, `q${q}`, 1, 20, inPool("a", 5));
      return core.workOf(() => cluster.tasks("new", "q0", 20, 1, { limit: hour }));
    });
    expect((many - few) / (20 * 20)).toBeLessThan(70);
  });

  test("a gang that has its quota and lacks nodes gets no new plan in each call", () => {
    const [few, many] = [4, 12].map((count) => {
      const nodes = [...nodesOf(16, 8, { pool: "a" }), ...nodesOf(1, count, { pool: "b" })];
      const cluster = clusterOf(nodes, count + 2, { max: { gpu: 128 } });
      const gang = (q: number, hours: number) =>
        cluster.gang(`gang${q}`, `q${q}`, [[16, 8, selecting({ pool: "a" })]], {
          limit: hours * hour,
        });
      const leaves = range(count).map((i) => i + 2);
      gang(0, 5);
      for (const q of leaves) cluster.tasks(`small${q}`, `q${q}`, 1, 1, inPool("b", 1));
      for (const q of [1, ...leaves]) gang(q, 1);
      for (const q of leaves) cluster.end(`small${q}`);
      expect(cluster.reservationOf("gang2")).toMatchObject({ waitsFor: "nodes", nodes: [] });
      return workOfIdleCall(cluster);
    });
    expect((many - few) / 8).toBeLessThan(1000);
  });
});

test("the scheduler wakes when a new ask in a leaf with an old one has waited ten minutes", () => {
  const cluster = new Cluster(nodesOf(1, 8), { a: {}, b: {} });
  cluster.tasks("running", "a", 1, 8, { limit: 5 * hour });
  cluster.tasks("holder", "a", 1, 8);
  cluster.tasks("old", "b", 1, 8);
  cluster.wait(20 * minute);
  cluster.tasks("new", "b", 1, 4);
  expect(cluster.wakeAt).toBeLessThanOrEqual(cluster.now + 10 * minute);
});
