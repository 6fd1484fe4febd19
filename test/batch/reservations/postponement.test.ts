import { describe, expect, test } from "vitest";
import { renderExplanation } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { day, hour, minute, nodesOf, range, selecting } from "../support/cluster.js";
import { fairShare, fence, SharedCluster, tenants } from "../support/shared-cluster.js";

const lasting = (limit, more = {}) => ({ limit, runs: limit - minute, ...more });
const pools = (counts) =>
  Object.entries(counts).flatMap(([pool, count]) => nodesOf(count, 8, { pool }));

/** Submits a task at each interval, and returns the ids. `options` may depend on the index. */
function stream(cluster, name, queue, [every, until], size, options) {
  return range(Math.ceil(until / every)).map((i) => {
    const own = typeof options === "function" ? options(i) : options;
    cluster.later(i * every, () => cluster.tasks(`${name}${i}`, queue, 1, size, own));
    return `${name}${i}`;
  });
}
const longestWait = (cluster, ids) => Math.max(...ids.map((id) => cluster.waitOf(id)));

describe("B-26 a holder that is passed again and again", () => {
  const owned = () =>
    new SharedCluster(nodesOf(8, 8), tenants({ a: 16, b: 24, c: 24, guests: 0 }, fence));

  test.each([
    [hour, 2 * hour],
    [12 * hour, 13 * hour],
    [10 * hour, 20 * hour],
  ])("by owners every %i ms holds back other work for a day at most", (every, limit) => {
    const cluster = owned();
    const owners = stream(cluster, "owner", "a", [every, 2 * day], 8, lasting(limit));
    cluster.wait(10 * minute);
    cluster.gang("wide", "b", [[8, 8]], lasting(hour));
    cluster.tasks("x", "guests", 1, 8, lasting(30 * hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(day);
    expect(longestWait(cluster, owners)).toBe(0);
  });

  test("by its own queue does not lock out other queues, and starts once that ends", slow, () => {
    const cluster = new SharedCluster(nodesOf(8, 8), tenants({ a: 0, b: 0 }, fence));
    stream(cluster, "urgent", "a", [hour, 2 * day], 8, lasting(2 * hour, { priority: 1 }));
    cluster.wait(10 * minute);
    cluster.gang("wide", "a", [[8, 8]], lasting(hour));
    cluster.tasks("x", "b", 1, 8, lasting(4 * hour));
    cluster.wait(20 * hour);
    cluster.restart();
    const guests = stream(cluster, "guest", "b", [hour, 3 * day], 8, lasting(4 * hour));
    cluster.wait(4 * day);
    expect(cluster.waitOf("x")).toBeLessThan(day);
    expect(longestWait(cluster, guests)).toBeLessThan(6 * hour);
    expect(cluster.waitOf("wide")).toBeLessThan(2 * day + 17 * hour);
  });

  test("is not replaced by the next wide gang of a backlog", slow, () => {
    const cluster = owned();
    stream(cluster, "owner", "a", [hour, 3 * day], 8, lasting(2 * hour));
    cluster.wait(10 * minute);
    for (const i of range(6)) cluster.gang(`wide${i}`, "bc"[i % 2], [[8, 8]], lasting(hour));
    cluster.tasks("x", "b", 1, 8, lasting(4 * hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(day);
  });

  test("does not keep another tenant's gang from reserving", slow, () => {
    const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 0, b: 0 }, fence));
    stream(cluster, "urgent", "a", [hour, 2 * day], 8, lasting(2 * hour, { priority: 1 }));
    cluster.wait(10 * minute);
    cluster.gang("wide", "a", [[4, 8]], lasting(hour));
    cluster.wait(18 * hour);
    expect(renderExplanation(cluster.explain("wide"))).toContain("It gets no reservation for 10h");
    cluster.gang("x", "b", [[4, 8]], lasting(hour));
    cluster.wait(day);
    expect(cluster.waitOf("x")).toBeLessThan(2 * hour);
  });

  test("is not replaced by gangs that differ only in a plentiful resource", slow, () => {
    const cluster = new SharedCluster(
      nodesOf(8, { gpu: 8, memory: 1000 }),
      tenants({ a: 16, b: 0 }, fence),
    );
    stream(cluster, "owner", "a", [hour, 2 * day], 8, lasting(2 * hour));
    cluster.wait(10 * minute);
    for (const i of range(6))
      cluster.gang(`wide${i}`, "b", [[8, { gpu: 8, memory: 900 - 20 * i }]], lasting(hour));
    cluster.tasks("x", "b", 1, 8, lasting(4 * hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(day);
  });

  test("tries again without the nodes of the work that passed it", slow, () => {
    const cluster = new SharedCluster(nodesOf(8, 8));
    stream(cluster, "urgent", "a", [hour, 5 * day], 1, lasting(2 * hour, { priority: 1 }));
    stream(cluster, "small", "a", [4 * hour, 5 * day], 8, lasting(20 * hour));
    cluster.wait(2 * day + minute);
    cluster.gang("x", "a", [[4, 8]], lasting(hour));
    cluster.wait(3 * day);
    expect(cluster.waitOf("x")).toBeLessThan(2.5 * day);
  });

  test("for its user's quota does not keep other users from reserving", () => {
    const limits = [{ limit: "alice", users: ["alice"], maxresources: { gpu: 8 } }];
    const cluster = new SharedCluster(nodesOf(4, 8), { a: { limits } });
    const user = "alice";
    stream(cluster, "urgent", "a", [hour, day], 1, lasting(2 * hour, { priority: 1, user }));
    cluster.wait(10 * minute);
    cluster.tasks("big", "a", 1, 8, lasting(hour, { user }));
    cluster.tasks("busy", "a", 1, 8, lasting(day));
    cluster.wait(19 * hour);
    cluster.gang("x", "a", [[3, 8]], lasting(hour));
    expect(cluster.explain("big").suspendedUntil).toBeGreaterThan(cluster.now);
    expect(cluster.reservationOf("x")).toBeDefined();
  });

  test("keeps its reservation if the passing jobs end long before their limits", slow, () => {
    const cluster = new SharedCluster(nodesOf(8, 8), tenants({ a: 8, b: 0, c: 0 }, fence));
    stream(cluster, "guest", "c", [6 * hour, 4 * day], 8, lasting(36 * hour));
    cluster.wait(2 * day + minute);
    cluster.gang("x", "b", [[8, 8]], lasting(hour));
    cluster.wait(6 * minute);
    stream(cluster, "owner", "a", [4 * hour, 2 * day], 1, { limit: day, runs: 10 * minute });
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(36 * hour);
  });

  test("keeps its reservation if an owner passes only once", slow, () => {
    const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 8, b: 0, c: 0 }, fence));
    stream(cluster, "small", "c", [hour, 2 * day], 8, lasting(3 * hour));
    cluster.wait(10 * minute);
    cluster.gang("x", "b", [[4, 8]], lasting(hour));
    cluster.wait(110 * minute);
    cluster.tasks("owner", "a", 1, 8, lasting(30 * hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(32 * hour);
  });
});

test("a holder keeps its drained nodes while a preemptor waits for its victim", () => {
  const cluster = new SharedCluster(pools({ x: 2, y: 1 }), tenants({ a: 0, b: 0 }, fence), {
    constraints: true,
    root: fairShare,
  });
  const onX = { tags: selecting({ pool: "x" }) };
  cluster.tasks("victim", "b", 2, 8, lasting(2 * hour, { ...onX, retry: false }));
  cluster.gang("wide", "a", [[3, 8]], lasting(hour));
  cluster.tasks("long", "b", 1, 8, lasting(20 * hour));
  cluster.wait(minute);
  cluster.tasks("brief", "a", 1, 8, lasting(hour, onX));
  cluster.wait(day);
  expect(cluster.evicted).toEqual(["victim"]);
  expect(cluster.waitOf("wide")).toBeLessThan(2 * hour);
});

describe("B-27 understated limits", () => {
  const liar = (user) => ({ runs: 4 * hour - minute, limit: minute, user });

  test.each([
    ["one user", () => liar("bob")],
    ["a new user for each job", (i) => liar(`user${i}`)],
    ["jobs that overrun by minutes", () => ({ runs: 50 * minute, limit: minute, user: "bob" })],
  ])("of %s do not starve a gang", slow, (_, options) => {
    const cluster = new SharedCluster(nodesOf(8, 8), tenants({ a: 0, b: 0 }, fence));
    const every = Math.ceil(options(0).runs / 8);
    stream(cluster, "liar", "b", [every, day], 8, options);
    cluster.wait(5 * hour + minute);
    cluster.gang("x", "a", [[3, 8]], lasting(hour));
    cluster.wait(day);
    expect(cluster.waitOf("x")).toBeLessThan(8 * hour);
  });

  test("count on each of several equal nodes, of which the holder needs only some", () => {
    const cluster = new SharedCluster(nodesOf(3, 8));
    const users = ["ann", "bob", "cy"];
    for (const user of users) cluster.tasks(user, "a", 1, 8, { limit: hour, user });
    cluster.gang("wide", "a", [[2, 8]], lasting(hour));
    cluster.wait(hour + 35 * minute);
    const { overrunBy } = cluster.state.partitions[0].applications.get("wide").postponement;
    expect(overrunBy.map(({ user }) => user).sort()).toEqual(users);
  });

  test("do not keep other users from backfilling, and are named in the pending reason", () => {
    const cluster = new SharedCluster(nodesOf(2, 8));
    cluster.tasks("overrun", "a", 1, 8, { limit: hour, user: "bob" });
    cluster.gang("wide", "a", [[2, 8]], lasting(hour));
    cluster.wait(3 * hour + 10 * minute);
    cluster.restart();
    for (const user of ["bob", "eve"])
      cluster.tasks(user, "a", 1, 1, lasting(5 * minute, { user }));
    expect([cluster.running("bob"), cluster.running("eve")]).toEqual([0, 1]);
    expect(cluster.explain("bob").obstacle).toEqual({
      kind: "kept-for-others",
      nodes: 1,
      applicationID: "wide",
      isLimitDistrusted: true,
    });
  });
});

describe("B-28 a smaller share does not starve a job", () => {
  test(
    "by passing its reservation under fair-share reclaim, or by evicting it at once",
    slow,
    () => {
      const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 0, b: 0 }, fence), {
        root: fairShare,
      });
      cluster.tasks("service", "a", 1, 8);
      stream(cluster, "small", "b", [hour, 2 * day], 1, lasting(2 * hour));
      cluster.wait(10 * minute);
      cluster.gang("x", "a", [[3, 8]], lasting(hour));
      cluster.wait(2 * day);
      expect(cluster.waitOf("x")).toBeLessThan(27 * hour);
      expect(cluster.lost("x")).toBe(0);
    },
  );

  test("by evicting its own jobs for ones that end later", slow, () => {
    const cluster = new SharedCluster(pools({ x: 1, y: 3 }), tenants({ a: 0, b: 0 }, fence), {
      constraints: true,
      root: { "preemption.withinqueue": "enabled" },
    });
    const on = (pool) => ({ tags: selecting({ pool }), retry: false });
    cluster.tasks("service", "a", 2, 8, on("y"));
    stream(cluster, "rising", "b", [hour, 3 * day], 8, (priority) =>
      lasting(2 * hour, { priority, ...on("x") }),
    );
    cluster.wait(10 * minute);
    cluster.gang("x", "a", [[2, 8]], lasting(hour));
    cluster.wait(3 * day);
    expect(cluster.evicted).toContain("rising0");
    expect(cluster.waitOf("x")).toBeLessThan(28 * hour);
  });

  function besideBacklog() {
    const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 0, b: 0 }, fence));
    cluster.gang("service", "a", [[3, 8]]);
    stream(cluster, "small", "b", [50 * minute, 4 * day], 8, lasting(2 * hour));
    cluster.wait(5 * hour);
    return cluster;
  }

  test("by always reserving first", slow, () => {
    const cluster = besideBacklog();
    cluster.gang("x", "a", [[2, 8]], lasting(hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeGreaterThan(day);
    expect(cluster.waitOf("x")).toBeLessThan(28 * hour);
  });

  test("but a leaf runs one aged job at a time, and then pauses", slow, () => {
    const cluster = besideBacklog();
    for (const id of ["x", "y"]) cluster.tasks(id, "a", 1, 8, lasting(10 * hour));
    cluster.wait(30 * hour);
    cluster.restart();
    cluster.wait(3 * day);
    const gap = cluster.waitOf("y") - cluster.waitOf("x");
    expect(gap).toBeGreaterThan(day + 29 * hour);
    expect(gap).toBeLessThan(day + 34 * hour);
  });

  test("and a job that is suspended before it has aged keeps the turn of its leaf", slow, () => {
    const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 0, b: 0, c: 16 }, fence));
    cluster.gang("service", "a", [[3, 8]]);
    stream(cluster, "owner", "c", [hour, 18 * hour], 8, lasting(2 * hour));
    cluster.wait(10 * minute);
    cluster.gang("x", "a", [[2, 8]], lasting(hour));
    cluster.tasks("y", "a", 1, 8, lasting(10 * hour));
    cluster.wait(12 * hour);
    stream(cluster, "small", "b", [50 * minute, 2 * day], 8, lasting(2 * hour));
    cluster.wait(6 * hour);
    expect(cluster.explain("x").suspendedUntil).toBeGreaterThan(cluster.now + 7 * hour);
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(32 * hour);
    expect(cluster.waitOf("y")).toBeGreaterThan(cluster.waitOf("x"));
  });

  test("even behind a job that waits for a service", slow, () => {
    const cluster = new SharedCluster(pools({ x: 1, y: 3 }), tenants({ a: 0, b: 0 }, fence), {
      constraints: true,
      root: fairShare,
    });
    const tags = selecting({ pool: "x" });
    cluster.tasks("service", "a", 1, 8, { tags });
    stream(cluster, "small", "b", [hour, 2 * day], 1, lasting(2 * hour));
    cluster.wait(5 * minute);
    cluster.tasks("head", "a", 1, 8, lasting(hour, { tags }));
    cluster.gang("x", "a", [[3, 8]], lasting(hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("x")).toBeLessThan(28 * hour);
  });

  test("even if an aged job of its leaf never ends", slow, () => {
    const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 0, b: 0 }, fence));
    cluster.gang("service", "a", [[3, 8]]);
    stream(cluster, "small", "b", [3 * hour, 11 * day], 8, lasting(10 * hour));
    cluster.wait(20 * hour);
    cluster.tasks("endless", "a", 1, 8);
    cluster.tasks("x", "a", 1, 8, lasting(hour));
    cluster.wait(10 * day);
    expect(cluster.waitOf("x")).toBeGreaterThan(8 * day);
    expect(cluster.waitOf("x")).toBeLessThan(10 * day);
  });

  test("by holding two node pools in turns", slow, () => {
    const cluster = new SharedCluster(pools({ x: 2, y: 2 }), tenants({ a: 0, b: 0, c: 0 }, fence), {
      constraints: true,
    });
    const on = (pool, limit) => lasting(limit, { tags: selecting({ pool }) });
    stream(cluster, "x", "b", [50 * minute, 2 * day], 8, on("x", 130 * minute));
    stream(cluster, "y", "c", [50 * minute, 2 * day], 8, on("y", 171 * minute));
    cluster.wait(5 * hour);
    cluster.gang("wide", "a", [[4, 8]], lasting(hour));
    cluster.wait(2 * day);
    expect(cluster.waitOf("wide")).toBeLessThan(32 * hour);
  });
});

describe("B-29 a pass that may end early", () => {
  const queues = tenants({ a: 8, b: 16, c: 0 }, fence);

  test.each([day, undefined])("with the limit %s costs a gang none of its nodes", (limit) => {
    const cluster = new SharedCluster(nodesOf(8, 8), queues);
    const owners = stream(cluster, "brief", "a", [2 * hour, 16 * hour], 1, (i) => ({
      limit,
      runs: 20 * minute,
      user: `u${i}`,
    }));
    stream(cluster, "filler", "c", [hour, 18 * hour], 8, { limit: 8 * hour, runs: 7 * hour });
    cluster.wait(8.5 * hour);
    cluster.gang("wide", "b", [[8, 8]], lasting(hour));
    cluster.wait(10 * hour);
    expect(cluster.waitOf("wide")).toBeLessThan(8 * hour);
    expect(longestWait(cluster, owners)).toBeLessThan(2 * minute);
  });

  test("does not suspend a gang that brief jobs keep passing for six hours before its start", () => {
    const cluster = new SharedCluster(nodesOf(4, 8), queues);
    cluster.tasks("first", "c", 1, 8, { limit: 7 * hour, runs: 7 * hour });
    cluster.gang("wide", "b", [[4, 8]], lasting(hour));
    cluster.tasks("long", "c", 1, 8, lasting(9 * hour));
    stream(cluster, "brief", "a", [hour, 6 * hour], 1, { limit: day, runs: 70 * minute });
    cluster.wait(day);
    expect(cluster.waitOf("wide")).toBe(7 * hour);
  });

  /** A gang of four nodes is to start at 4h. At 1h an owner passes it, and a borrower arrives. */
  function passed(runs, otherNodes = 0) {
    const cluster = new SharedCluster(nodesOf(4 + otherNodes, 8), queues);
    cluster.tasks("first", "c", 1, 8, { limit: 4 * hour, runs: 4 * hour });
    if (otherNodes > 0) cluster.tasks("others", "c", otherNodes, 8, lasting(12 * hour));
    cluster.gang("wide", "b", [[4, 8]], lasting(hour));
    cluster.wait(hour);
    cluster.tasks("owner", "a", 1, 1, { limit: day, runs });
    cluster.tasks("long", "c", 1, 4, lasting(8 * hour));
    cluster.restart();
    return cluster;
  }

  test("does not cost them if the later start would be on other nodes", () => {
    const cluster = passed(20 * minute, 4);
    cluster.wait(day);
    expect(cluster.waitOf("wide")).toBe(4 * hour);
  });

  test("limits backfill to the former start time, until an hour after it", () => {
    const cluster = passed(day);
    expect(renderExplanation(cluster.explain("long"))).toMatch(/run-time limit of [a-z ]*3h/);
    cluster.tasks("short", "c", 1, 4, lasting(3 * hour));
    cluster.wait(day);
    expect(["short", "long"].map((id) => cluster.waitOf(id))).toEqual([0, 4 * hour]);
  });
});
