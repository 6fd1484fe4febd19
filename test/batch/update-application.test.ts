import { expect, test } from "vitest";
import { advance } from "../../src/index.js";
import { Cluster, day, hour, minute, nodesOf, second } from "./support/cluster.js";
import { fence, SharedCluster, tenants } from "./support/shared-cluster.js";

const update = (applicationID, fields) => ({ kind: "updateApplication", applicationID, ...fields });
const lasting = (limit) => ({ limit, runs: limit });

test.each([{ priority: 5 }, { sortKey: -1 }])("K-31 %o moves a job to the front", (fields) => {
  const cluster = new SharedCluster(nodesOf(1, 8));
  for (const id of ["a", "b", "c"]) cluster.tasks(id, "a", 1, 8, lasting(hour));
  cluster.send([update("c", fields)]);
  expect(cluster.reservationOf("c").startAt).toBe(hour);
  cluster.restart();
  cluster.wait(day);
  expect([cluster.waitOf("c"), cluster.waitOf("b")]).toEqual([hour, 2 * hour]);
});

test("K-32 a running job that is lowered is evicted within 15 s", () => {
  const cluster = new SharedCluster(
    nodesOf(1, 8),
    tenants({ a: 0 }, { "preemption.withinqueue": "enabled" }),
  );
  for (const id of ["a", "b"]) cluster.tasks(id, "a", 1, 8);
  cluster.wait(hour);
  cluster.send([update("a", { priority: -1 })]);
  cluster.wait(15 * second);
  expect(cluster.evicted).toEqual(["a"]);
});

test.each([
  [{}, 0],
  [fence, 1],
])("with %o, a raised borrower lets %i members of the owner run", (properties, running) => {
  const cluster = new SharedCluster(nodesOf(1, 8), tenants({ a: 8, b: 0 }, properties));
  cluster.tasks("borrower", "b", 1, 8);
  cluster.tasks("owner", "a", 1, 8);
  cluster.send([update("borrower", { priority: 1 })]);
  cluster.wait(hour);
  expect(cluster.running("owner")).toBe(running);
});

test("K-32 an eviction that was requested stands, with its nomination", () => {
  const cluster = new SharedCluster(nodesOf(1, 8), tenants({ a: 8, b: 0 }));
  cluster.tasks("borrower", "b", 1, 8, { stopsAfter: 5 * minute });
  cluster.gang("owner", "a", [[2, 4]]);
  cluster.wait(minute);
  cluster.send([update("owner", { priority: -5 }), update("borrower", { priority: 5 })]);
  cluster.wait(5 * minute);
  expect(cluster.running("owner")).toBe(2);
});

test("K-31 the start time of a running job stays", () => {
  const cluster = new SharedCluster(nodesOf(1, 8));
  for (const id of ["runs", "holder"]) cluster.tasks(id, "a", 1, 8, lasting(4 * hour));
  cluster.wait(3 * hour);
  cluster.send([update("runs", { priority: 3, checkpointAt: 3 * hour })]);
  expect(cluster.reservationOf("holder").startAt).toBe(4 * hour);
});

test("K-31 a held place gets the priority, and a later ask states its own", () => {
  const cluster = new SharedCluster(nodesOf(2, 8));
  cluster.gang("x", "a", [[2, 8]]);
  const replace = cluster.fail("x");
  cluster.send([update("x", { priority: 7 })]);
  expect(cluster.partition.applications.get("x").held[0].shape.priority).toBe(7);
  replace();
  const { allocations } = cluster.partition.applications.get("x");
  expect([...allocations.rows()].map(({ shape }) => shape.priority).sort()).toEqual([0, 7]);
});

test.each([
  [350 * minute, "older"],
  [hour, "younger"],
])("K-33 with a checkpoint at %i ms, the %s job is evicted", (checkpointAt, victim) => {
  const cluster = new SharedCluster(nodesOf(2, 8), tenants({ a: 8, b: 0 }));
  cluster.tasks("older", "b", 1, 8);
  cluster.wait(4 * hour);
  cluster.tasks("younger", "b", 1, 8);
  cluster.wait(2 * hour);
  cluster.send([update("older", { checkpointAt })]);
  cluster.restart();
  cluster.tasks("owner", "a", 1, 8);
  cluster.wait(minute);
  expect(cluster.evicted).toEqual([victim]);
});

test.each([
  ["batch", { priority: 1, checkpointAt: 1 }, "checkpointAt"],
  ["batch", { priority: 0.5 }, "priority"],
  ["batch", { priority: 1, sortKey: Number.NaN }, "sortKey"],
  ["modern", { priority: 1 }, "batch profile"],
])("K-30 under %s, %o changes nothing", (profile, fields, text) => {
  const cluster = new Cluster(nodesOf(1, 8), undefined, { profile });
  cluster.tasks("x", "a", 1, 8);
  const { state, response } = advance(cluster.state, { requests: [update("x", fields)] }, 0);
  expect(response.ignored).toMatchObject([
    { code: "INVALID_UPDATE", reason: expect.stringContaining(text) },
  ]);
  expect(state).toBe(cluster.state);
});
