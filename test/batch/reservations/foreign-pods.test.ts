import { expect, test } from "vitest";
import { Cluster, hour, minute, nodesOf, selecting } from "../support/cluster.js";

const pod = { applicationID: "", allocationKey: "foreign" };
const goes = { kind: "releaseAllocation", ...pod, terminationType: "STOPPED_BY_RM" };
const comes = (nodeID: string, cpu: number) => ({
  kind: "allocation",
  ...pod,
  nodeID,
  resourcePerAlloc: { cpu },
  allocationTags: { foreign: "default" },
});
const lasting = (hours: number) => ({ limit: hours * hour, runs: hours * hour });
const worker = { gpu: 8, cpu: 12 };

/** Two nodes with GPUs, and one without. A gang reserves its quota, and a task waits behind it. */
function behindGang({ groups = [[2, worker]], spec = undefined, prepare = (_: Cluster) => {} }) {
  const nodes = [...nodesOf(2, { gpu: 8, cpu: 16 }, { pool: "gpu" }), ...nodesOf(1, { cpu: 16 })];
  const cluster = new Cluster(nodes, { a: { max: { gpu: 16 } }, b: {} }, { constraints: true });
  prepare(cluster);
  cluster.tasks("running", "a", 1, 1, lasting(5));
  cluster.gang("gang", "a", groups, { ...lasting(1), spec });
  cluster.tasks("task", "a", 1, 1, lasting(200));
  cluster.wait(minute);
  expect([cluster.reservationOf("gang").waitsFor, cluster.running("task")]).toEqual(["quota", 0]);
  return cluster;
}

test.each([
  ["on a node without GPUs", comes("n3", 16)],
  ["that leaves enough for a member", comes("n2", 4)],
])("the holder of a quota keeps its plan beside a foreign pod %s", (_, request) => {
  const cluster = behindGang({});
  const plan = cluster.reservationOf("gang");
  for (const each of [request, goes]) cluster.send([each]);
  expect(cluster.reservationOf("gang")).toEqual(plan);
  cluster.wait(7 * hour);
  expect([cluster.waitOf("gang"), cluster.waitOf("task")]).toEqual([5 * hour, 6 * hour]);
});

const half = { gpu: 4, cpu: 6 };
const besideService = {
  groups: [[2, worker, selecting({ pool: "gpu" })]],
  prepare: (cluster: Cluster) =>
    cluster.tasks(
      "service",
      "b",
      1,
      { cpu: 3 },
      { on: [2], app: { tags: { "ganger/service": "true" } } },
    ),
};

test.each([
  ["starts", {}, [comes("n2", 5)]],
  ["grows", {}, [comes("n2", 4), comes("n2", 5)]],
  ["moves", {}, [comes("n3", 5), comes("n2", 5)]],
  ["displaces one of two members of a node", { groups: [[4, half]] }, [comes("n2", 5)]],
  ["takes a part of minResources", { spec: { minResources: { cpu: 40 } } }, [comes("n3", 9)]],
  ["starts beside a service", besideService, [comes("n2", 2)]],
])("a gang that no longer fits frees its quota when a foreign pod %s", (_, options, requests) => {
  const cluster = behindGang(options);
  for (const request of requests) cluster.send([request]);
  expect(cluster.waitOf("task")).toBe(minute);
  cluster.send([goes]);
  cluster.wait(201 * hour);
  expect(cluster.waitOf("gang")).toBe(200 * hour + minute);
});

test("after the end of a foreign pod, the holder of a quota no longer waits for a window", () => {
  const prepare = (cluster: Cluster) => {
    cluster.addNodes(nodesOf(1, { gpu: 8, cpu: 16 }));
    const windows = [{ startAt: 0, endAt: 48 * hour }];
    cluster.send([{ kind: "node", action: "UPDATE", nodeID: "n4", windows }, comes("n2", 5)]);
  };
  const cluster = behindGang({ prepare });
  expect(cluster.reservationOf("gang").startAt).toBe(48 * hour);
  cluster.send([goes]);
  cluster.tasks("backfill", "a", 1, 1, lasting(20));
  cluster.wait(7 * hour);
  expect(["gang", "task", "backfill"].map((id) => cluster.jobs.get(id).startedAt / hour)).toEqual([
    5, 6, 6,
  ]);
});

const gpuNodes = nodesOf(2, { gpu: 8, cpu: 16 });

/** A task has reserved node 1 for 2h. Node 2 is busy for longer, and node 3 has no GPUs. */
function withHolderOfNode(prepare = (_: Cluster) => {}) {
  const cluster = new Cluster([...gpuNodes, ...nodesOf(1, { cpu: 16 })]);
  cluster.tasks("early", "a", 1, 7, { ...lasting(2), on: [1] });
  cluster.tasks("late", "a", 1, 8, { ...lasting(4), on: [2] });
  prepare(cluster);
  cluster.tasks("holder", "a", 1, worker, lasting(1));
  cluster.wait(minute);
  return cluster;
}

test.each([
  ["on a node without GPUs", comes("n3", 16)],
  ["that leaves it enough on its own node", comes("n1", 4)],
  ["that leaves it enough on another node", comes("n2", 4)],
])("the holder of a node keeps its plan beside a foreign pod %s", (_, request) => {
  const cluster = withHolderOfNode();
  const plan = cluster.reservationOf("holder");
  for (const each of [request, goes]) cluster.send([each]);
  expect(cluster.reservationOf("holder")).toEqual(plan);
});

test("a holder whose node a foreign pod takes reserves the next one", () => {
  const cluster = withHolderOfNode();
  cluster.send([comes("n1", 5)]);
  expect(cluster.reservationOf("holder")).toMatchObject({ nodes: ["n2"], startAt: 4 * hour });
});

test("when that pod ends, backfill must respect the holder's earlier start", () => {
  const cluster = withHolderOfNode((each) => each.send([comes("n1", 5)]));
  cluster.send([goes]);
  cluster.tasks("task", "a", 1, 1, lasting(3));
  expect([cluster.reservationOf("holder").startAt, cluster.running("task")]).toEqual([2 * hour, 0]);
});

test.each([
  ["reserves once a foreign pod has made room for it", [comes("n2", 5)], goes, 0],
  ["holds nothing once a foreign pod has made it infeasible", [], comes("n2", 5), 1],
])("a gang %s", (_, before, change, started) => {
  const cluster = new Cluster(gpuNodes);
  cluster.send(before);
  cluster.tasks("running", "a", 1, 1, { ...lasting(5), on: [1] });
  cluster.gang("gang", "a", [[2, worker]], lasting(1));
  cluster.wait(minute);
  cluster.send([change]);
  cluster.tasks("task", "a", 1, 1, lasting(9));
  expect(cluster.running("task")).toBe(started);
});
