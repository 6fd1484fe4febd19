import { expect, test } from "vitest";
import { Cluster, hour, nodesOf, range } from "./cluster.js";
import { fence, SharedCluster } from "./shared-cluster.js";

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

test("an equal job of lower priority does not hide an owner from a borrower", () => {
  const cluster = new SharedCluster(nodesOf(1, 8), { a: { ...half, ...unsorted }, other: {} });
  cluster.gang("running", "other", [[2, 4]], { priority: 9 });
  cluster.gang("borrower", "other", [[2, 4]], { priority: 2 });
  cluster.gang("too-wide", "other", [[2, 8]], { priority: 3 });
  cluster.gang("first", "a", [[2, 2]]);
  cluster.gang("second", "a", [[2, 2]], { priority: 2 });
  cluster.send([{ kind: "removeApplication", applicationID: "running" }]);
  expect(cluster.waitOf("second")).toBe(0);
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
