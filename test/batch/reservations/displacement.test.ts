import { expect, test } from "vitest";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { slow } from "../../support/tiers.js";
import { Cluster, hour, minute, nodesOf, range, selecting } from "../support/cluster.js";
import { fence, SharedCluster, tenants } from "../support/shared-cluster.js";

test.each([1, 2, 5])("an owner keeps its reservation behind %i borrowers of its leaf", (count) => {
  const cluster = new Cluster(nodesOf(2, 8), { a: { guaranteed: { gpu: 8 } }, b: {} });
  const limit = hour;
  cluster.gang("running", "b", [[2, 8]], { limit });
  for (const i of range(count)) cluster.gang(`earlier-${i}`, "a", [[2, 8]], { limit });
  cluster.gang("urgent", "b", [[2, 8]], { limit, priority: 1 });
  cluster.gang("owner", "a", [[1, 8]], { limit });
  for (const _ of range(3)) {
    expect(cluster.partition.reservations).toMatchObject([{ applicationID: "owner" }]);
    cluster.send([]);
  }
});

/** Waiting jobs as [id, leaf, GPUs, priority], behind one that fills both nodes. */
function backlog(queues, jobs) {
  const cluster = new SharedCluster(nodesOf(2, 8), { ...queues, other: {} });
  cluster.gang("running", "other", [[2, 8]], { limit: hour, priority: 9 });
  for (const [id, leaf, gpus, priority] of jobs)
    cluster.gang(id, leaf, [[2, gpus / 2]], { limit: hour, priority });
  return cluster;
}

const half = { guaranteed: { gpu: 8 } };
const unsorted = { properties: { "application.sort.priority": "disabled" } };
const cycle = [
  ["earlier", "a", 16, 1],
  ["urgent", "other", 16, 2],
  ["owner", "a", 8, 1],
];

test.each([
  ["one leaf", { a: half }, cycle],
  [
    "a leaf that ignores priorities",
    { a: unsorted },
    [
      ["first", "a", 8, 0],
      ["between", "other", 8, 1],
      ["owner", "a", 8, 2],
    ],
  ],
  ["two leaves", { a: half, b: half }, [["wide", "b", 16, 1], ["small", "b", 8, 0], ...cycle]],
  [
    "a department",
    { d: { ...half, queues: { a: {}, b: {} } } },
    [
      ["sibling", "d.b", 16, 1],
      ["urgent", "other", 16, 2],
      ["owner", "d.a", 8, 0],
    ],
  ],
])(
  "after a cycle through %s, later calls and restarts change no reservation",
  (_, queues, jobs) => {
    const cluster = backlog(queues, jobs);
    const { reservations } = cluster.partition;
    expect(reservations).toMatchObject([{ applicationID: "owner" }]);
    for (const _ of range(3)) {
      cluster.restart();
      cluster.wait(1000);
      cluster.send([]);
      expect(cluster.partition.reservations).toEqual(reservations);
    }
  },
);

test("after a cycle, the owner still hands over to a job that can keep the nodes", () => {
  const cluster = backlog({ a: half }, [...cycle, ["most-urgent", "a", 16, 3]]);
  expect(cluster.partition.reservations).toMatchObject([{ applicationID: "most-urgent" }]);
});

test.each([
  { kind: "removeApplication", applicationID: "urgent" },
  { kind: "updateApplication", applicationID: "urgent", priority: -5 },
  { kind: "updateApplication", applicationID: "earlier", priority: 3 },
])("the owner hands over once $kind of $applicationID ends the cycle", (request) => {
  const cluster = backlog({ a: half }, cycle);
  cluster.send([request]);
  expect(cluster.partition.reservations).toMatchObject([{ applicationID: "earlier" }]);
});

test("a cycle through an aged job also ends with the owner", () => {
  const queues = { d: { ...half, queues: { a: {}, b: {} } }, other: {} };
  const cluster = new SharedCluster(nodesOf(2, 8), queues);
  cluster.gang("running", "other", [[2, 8]], { limit: 50 * hour, priority: 9 });
  cluster.gang("urgent", "other", [[2, 8]], { limit: hour, priority: 1 });
  cluster.gang("aged", "d.b", [[2, 8]], { limit: hour });
  cluster.wait(30 * hour);
  cluster.gang("owner", "d.a", [[1, 8]], { limit: hour });
  for (const _ of range(3)) {
    expect(cluster.partition.reservations).toMatchObject([{ applicationID: "owner" }]);
    cluster.send([]);
  }
});

test("a cycle behind a fence keeps no reservation from another tenant", () => {
  const fenced = (offset) => ({ ...half, properties: { ...fence, "priority.offset": offset } });
  const cluster = backlog({ d: { ...half, queues: { a: fenced("0") } }, prod: fenced("5") }, [
    ["earlier", "d.a", 16, 1000],
    ["urgent", "other", 16, 1],
    ["owner", "d.a", 8, 0],
    ["prod", "prod", 8, 0],
  ]);
  expect(cluster.partition.reservations).toMatchObject([{ applicationID: "prod" }]);
});

/** Submits jobs as [leaf, members, GPUs, priority, minutes, model]. */
function submitAll(cluster, jobs) {
  for (const [leaf, count, gpu, priority = 0, minutes = 60, model] of jobs) {
    const group = [count, gpu, model && selecting({ model })];
    const limit = minutes * minute;
    cluster.gang(`job-${cluster.jobs.size}`, leaf, [group], {
      limit,
      runs: limit,
      priority,
      retry: true,
      stopsAfter: 0,
    });
  }
}

function expectStableFor(cluster, minutes) {
  for (const _ of range(minutes)) {
    cluster.wait(minute);
    const { reservations } = cluster.partition;
    cluster.send([]);
    expect(cluster.partition.reservations).toEqual(reservations);
  }
}

function close(cluster, nodeID, from) {
  const windows = [{ startAt: from * minute, endAt: (from + 120) * minute, evict: true }];
  cluster.send([{ kind: "node", action: "UPDATE", nodeID, windows }]);
}

test("after a restart, an equal job of lower priority does not hide an owner", () => {
  const a = { ...unsorted, guaranteed: { gpu: 4 } };
  const cluster = new SharedCluster(nodesOf(2, 8), { a, o: {} });
  submitAll(cluster, [
    ["o", 1, 8, 9, 120],
    ["o", 1, 8, 9, 200],
    ["a", 2, 2, 0, 30],
    ["o", 1, 8, 2],
  ]);
  close(cluster, "n1", 295);
  close(cluster, "n2", 108);
  cluster.wait(23 * minute);
  submitAll(cluster, [["a", 2, 2, 2]]);
  cluster.wait(97 * minute - 1);
  cluster.restart();
  cluster.wait(minute);
  expect(cluster.evicted).toEqual(["job-1"]);
  expect(cluster.waitOf("job-4")).toBe(97 * minute);
});

const pairsOf = (count) => range(2 * count).flatMap((i) => nodesOf(1, 8, { model: "xy"[i % 2] }));

test("a cycle through a department's quota ends", () => {
  const queues = { a: { guaranteed: { gpu: 12 } }, b: {} };
  const d = { guaranteed: { gpu: 24 }, max: { gpu: 24 }, queues };
  const urgent = { priorityOffset: 1 };
  const cluster = new Cluster(pairsOf(3), { d, c: urgent, o: urgent }, { constraints: true });
  submitAll(cluster, [
    ...[0, 0, 0, 9, 9, 9].map((priority) => ["o", 1, 8, priority]),
    ["d.a", 2, 8],
    ["d.b", 6, 2, 1],
    ["d.b", 1, 8, 1, 60, "y"],
    ["d.a", 1, 8],
    ["c", 1, 8],
  ]);
  expectStableFor(cluster, 5);
});

test("a holder of quota does not keep displacing one that fits beside it", slow, () => {
  const flavors = ["x", "y"].map((name) => ({ name, nodeLabels: { model: name } }));
  const d = { queues: { a: { priorityOffset: 2 }, b: {} } };
  const cluster = new Cluster(
    pairsOf(2),
    { d, c: { guaranteed: { "gpu@y": 8 }, max: { gpu: 24 } }, o: {} },
    { constraints: true, partition: { flavorResources: ["gpu"], flavors } },
  );
  submitAll(cluster, [
    ...[0, 0, 9].map((priority) => ["o", 1, 8, priority]),
    ["d.b", 2, 8],
    ["d.a", 1, 8, 0, 120],
    ["d.a", 2, 4, 0, 120],
  ]);
  close(cluster, "n1", 109);
  submitAll(cluster, [
    ["d.a", 2, 8, 0, 120],
    ["d.b", 1, 8, 2, 60, "x"],
    ["c", 2, 8, 0, 120],
    ["c", 2, 4, 0, 30],
  ]);
  close(cluster, "n4", 189);
  submitAll(cluster, [
    ["c", 1, 2],
    ["c", 2, 4, 0, 120, "y"],
  ]);
  cluster.wait(114 * minute);
  submitAll(cluster, [["d.a", 1, 2]]);
  expectStableFor(cluster, 20);
});

test("a displaced holder at once takes the reservation of a later job", () => {
  const nodes = ["fast", "slow"].flatMap((model) => nodesOf(1, 8, { model }));
  const flavors = ["fast", "slow"].map((name) => ({ name, nodeLabels: { model: name } }));
  const cluster = new Cluster(
    nodes,
    { a: {} },
    { partition: { flavorResources: ["gpu"], flavors } },
  );
  const submit = (id, limit, more?) => cluster.gang(id, "a", [[1, 8]], { limit, ...more });
  submit("on-fast", hour);
  submit("on-slow", 2 * hour);
  submit("first", hour);
  submit("second", hour);
  submit("urgent", hour, { priority: 1 });
  expect(cluster.reservationOf("first")).toMatchObject({ flavor: "slow", startAt: 2 * hour });
});

test("a start that uses up a holder's guarantee gives its node to an urgent holder", () => {
  const flavors = ["x", "y"].map((name) => ({ name, nodeLabels: { model: name } }));
  const nodes = ["p", "q", "r"].flatMap((rack) =>
    nodesOf(1, rack === "r" ? 4 : 8, { model: "x", rack }),
  );
  const cluster = new Cluster(
    nodes,
    { a: half, o: {} },
    { constraints: true, partition: { flavorResources: ["gpu"], flavors } },
  );
  const inRack = (rack) => [[1, 8, selecting({ rack })]];
  cluster.gang("short", "o", inRack("p"), { limit: hour, priority: 9 });
  cluster.gang("long", "o", inRack("q"), { limit: 5 * hour, priority: 9 });
  cluster.gang("owner", "a", inRack("p"), { limit: hour });
  cluster.gang("urgent", "o", [[1, 8]], { limit: hour, priority: 1 });
  expect(cluster.reservationOf("urgent").startAt).toBe(5 * hour);
  cluster.gang("small", "a", [[1, 4]], { limit: 2 * hour });
  expect(cluster.reservationOf("urgent").startAt).toBe(hour);
});

const lasting = (limit, more = {}) => ({ limit, runs: limit, ...more });
const protect = { policy: { neverPreempt: true } };

test.each([
  ["a borrower of the owner's leaf", "a", 0],
  ["an urgent borrower behind the owner's fence", "a", 5],
  ["a queue with a smaller share", "d", 0],
])("B-23 a gang that an owner displaces does not lose its turn to %s", (_, leaf, priority) => {
  const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 8, b: 0, c: 0, d: 0 }, fence));
  cluster.tasks("service", "b", 1, 8, protect);
  cluster.gang("first", "c", [[3, 8]], lasting(4 * hour, protect));
  cluster.tasks("victim", "c", 1, 8, lasting(3 * hour));
  cluster.gang("gang", "b", [[4, 8]], lasting(hour));
  cluster.wait(hour);
  cluster.gang("rival", leaf, [[4, 8]], lasting(20 * hour, { priority }));
  cluster.wait(hour);
  cluster.tasks("owner", "a", 1, 1, lasting(10 * minute));
  cluster.restart();
  cluster.wait(30 * hour);
  expect(cluster.waitOf("gang")).toBeLessThan(6 * hour);
  expect(cluster.waitOf("owner")).toBeLessThan(minute);
});

test.each([
  ["passes it if that waits for another queue", "b", 30_000],
  ["waits if that waits only for the leaf", "a", 5 * hour],
])("an owner behind an urgent borrower of its leaf %s", (_, leaf, wait) => {
  const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 16, b: 16 }, fence));
  cluster.tasks("first", leaf, 1, 8, lasting(4 * hour));
  cluster.gang("urgent", "a", [[4, 8]], lasting(hour, { priority: 1 }));
  cluster.tasks("owner", "a", 1, 1, lasting(8 * hour));
  cluster.wait(6 * hour);
  expect(cluster.waitOf("owner")).toBe(wait);
});

test("a snapshot of 0.5 with contenders opens, and its owner keeps the reservation", () => {
  const cluster = backlog({ a: half }, cycle);
  const contenders = [{ applicationID: "urgent", allocationKey: "urgent-0" }];
  let { applications, reservations } = cluster.partition;
  for (const { postponement: _, ...row } of applications.rows())
    applications = applications.set(row.id, row);
  reservations = reservations.map((row) => ({ ...row, contenders }));
  const partitions = [{ ...cluster.partition, applications, reservations }];
  cluster.state = restore(snapshot({ ...cluster.state, partitions })).state;
  cluster.send([]);
  expect(cluster.partition.reservations).toMatchObject([{ applicationID: "owner" }]);
});
