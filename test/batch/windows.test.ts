import { describe, expect, test } from "vitest";
import {
  advance,
  createState,
  obstacles,
  outstanding,
  renderExplanation,
} from "../../src/index.js";
import { slow } from "../support/tiers.js";
import { day, hour, minute, nodesOf, range, stopMs } from "./support/cluster.js";
import { configOf, SharedCluster, tenants } from "./support/shared-cluster.js";

const stop = { startAt: 4 * hour, endAt: 6 * hour };
const lasting = (limit, more = {}) => ({ limit, runs: limit, ...more });
const update = (node, windows) => ({ kind: "node", action: "UPDATE", nodeID: `n${node}`, windows });
const startsOf = (cluster) => [...cluster.jobs.values()].map(({ startedAt }) => startedAt / hour);
const whole = { spec: { disruption: "gang" } };

function announce(cluster, window, count = cluster.nodeCount) {
  cluster.send(range(count).map((i) => update(i + 1, [window])));
  return cluster;
}
const closing = (count, window = stop, queues?) =>
  announce(new SharedCluster(nodesOf(count, 8), queues), window);

describe("K-10 to K-13 starts", () => {
  test("a job starts only if it ends by the window", () => {
    const cluster = closing(2, { ...stop, evict: true });
    cluster.tasks("fits", "a", 1, 8, lasting(4 * hour));
    cluster.tasks("long", "a", 1, 8, lasting(5 * hour));
    cluster.restart();
    cluster.wait(day);
    expect(startsOf(cluster)).toEqual([0, 6]);
    expect(cluster.evicted).toEqual([]);
    expect(cluster.partition.nodes.get("n1")).not.toHaveProperty("windows");
  });

  test.each([
    [4, 6],
    [30, 0],
  ])("without a limit, a window at %ih means a start at %ih", (at, start) => {
    const cluster = closing(1, { startAt: at * hour, endAt: (at + 2) * hour });
    cluster.tasks("x", "a", 1, 8);
    cluster.wait(day);
    expect(startsOf(cluster)).toEqual([start]);
  });

  test("a member that has outgrown its placeholder starts there until the window begins", () => {
    const cluster = closing(1);
    cluster.together(() => {
      cluster.gang("gang", "a", [[1, 6]], { placeholders: true, ...lasting(4 * hour) });
      // Its member asks only below.
      cluster.jobs.get("gang").held = Number.NEGATIVE_INFINITY;
    });
    cluster.wait(minute);
    cluster.send([cluster.ask(cluster.jobs.get("gang"), { size: { gpu: 8 }, group: "g0" })]);
    cluster.wait(day);
    expect(cluster.jobs.get("gang").startedAt).toBeLessThan(2 * minute);
  });

  test("a holder that cannot end in time reserves for after the window", () => {
    const cluster = closing(2);
    cluster.tasks("first", "a", 1, 8, lasting(3 * hour));
    cluster.gang("wide", "a", [[2, 8]], lasting(2 * hour));
    cluster.tasks("fills", "a", 1, 8, lasting(210 * minute));
    expect(cluster.reservationOf("wide")).toMatchObject({ startAt: 6 * hour, isFirm: true });
    cluster.wait(day);
    expect(startsOf(cluster)).toEqual([0, 6, 0]);
  });

  test("it reserves at once, also on nodes without a window", () => {
    const cluster = announce(new SharedCluster(nodesOf(2, 8)), stop, 1);
    cluster.gang("wide", "a", [[2, 8]], lasting(5 * hour));
    cluster.tasks("long", "a", 1, 8, lasting(20 * hour));
    cluster.wait(2 * day);
    expect(startsOf(cluster)).toEqual([6, 11]);
  });

  test("a closed node lets only a few more jobs reserve, and the team that has booked it", () => {
    const cluster = new SharedCluster(nodesOf(12, 8), tenants({ a: 0, b: 0 }));
    cluster.tasks("runs", "a", 12, 8, lasting(hour));
    announce(cluster, { startAt: hour, queues: ["root.b"] }, 1);
    for (const i of range(10)) cluster.tasks(`waits${i}`, "a", 1, 8, lasting(hour));
    cluster.tasks("booked", "b", 1, 8, lasting(hour));
    expect(range(10).filter((i) => cluster.reservationOf(`waits${i}`))).toEqual([0, 1, 2, 3]);
    expect(cluster.reservationOf("booked")).toMatchObject({ startAt: hour });
  });

  test("the times are exact among many staggered windows", () => {
    const cluster = new SharedCluster(nodesOf(50, 8));
    const windowOf = (i) => ({ startAt: i * minute, endAt: i * hour });
    cluster.send(range(50).map((i) => update(i + 1, [windowOf(i + 1)])));
    cluster.gang("wide", "a", [[22, 8]], lasting(5 * hour));
    expect(obstacles(cluster.state)[0].obstacle).toMatchObject({
      opensAt: 22 * hour,
      backfillUntil: 29 * minute,
      reservation: { startAt: 22 * hour },
    });
  });

  test("a gang that waits for closed nodes starts on new ones", () => {
    const cluster = closing(2);
    cluster.gang("wide", "a", [[2, 8]], lasting(5 * hour));
    cluster.wait(hour);
    const { total: schedulableResource } = cluster.partition.nodes.get("n1");
    cluster.send(
      ["n3", "n4"].map((nodeID) => ({
        kind: "node",
        action: "CREATE",
        nodeID,
        schedulableResource,
      })),
    );
    expect(startsOf(cluster)).toEqual([1]);
  });

  test("it skips the gaps between windows that are too short", () => {
    const cluster = new SharedCluster(nodesOf(1, 8));
    const windows = [1, 3, 5, 9].map((at) => ({ startAt: at * hour, endAt: (at + 1) * hour }));
    cluster.send([update(1, windows)]);
    cluster.tasks("x", "a", 1, 8, lasting(3 * hour));
    expect(cluster.reservationOf("x").startAt).toBe(6 * hour);
  });

  test("a gang of all nodes reserves for the end of a rolling upgrade", slow, () => {
    const cluster = new SharedCluster(nodesOf(100, 8));
    cluster.send(
      range(100).map((i) => update(i + 1, [{ startAt: i * hour, endAt: (i + 1) * hour }])),
    );
    cluster.gang("wide", "a", [[100, 8]], lasting(hour));
    expect(cluster.reservationOf("wide").startAt).toBe(100 * hour);
  });

  test("K-15 a gang reserves its booked nodes behind a holder that cannot use them", () => {
    const cluster = new SharedCluster(nodesOf(3, 8), { a: {}, demo: {} });
    announce(cluster, { startAt: 0, endAt: 7 * day, queues: ["root.demo"] }, 2);
    for (const id of ["runs", "holder"]) cluster.tasks(id, "a", 1, 8, lasting(day));
    cluster.tasks("first", "demo", 1, 8, lasting(hour));
    cluster.gang("wide", "demo", [[2, 8]], lasting(hour));
    cluster.tasks("later", "demo", 1, 8, lasting(5 * hour));
    cluster.wait(2 * day);
    expect(startsOf(cluster)).toEqual([0, 24, 0, 1, 2]);
  });

  test("an owner does not evict for a node that expires too soon", () => {
    const cluster = closing(1, { startAt: 4 * hour }, tenants({ a: 8, b: 0 }));
    cluster.tasks("borrower", "b", 1, 8, lasting(3 * hour));
    cluster.tasks("owner", "a", 1, 8, lasting(5 * hour));
    cluster.wait(day);
    expect([cluster.evicted, cluster.running("owner")]).toEqual([[], 0]);
  });

  test.each([
    [3 * hour, 2],
    [4 * hour, 1],
  ])("a replacement at %i ms leaves %i members running", (at, running) => {
    const cluster = closing(2);
    cluster.gang("x", "a", [[2, 8]], { limit: 4 * hour });
    cluster.wait(at - minute);
    const replace = cluster.fail("x");
    cluster.wait(minute);
    replace();
    expect(cluster.running("x")).toBe(running);
  });

  test("a cancelled window or a shorter limit starts a job at once", () => {
    const cluster = closing(2);
    for (const id of ["x", "y"]) cluster.tasks(id, "a", 1, 8, { limit: 5 * hour });
    cluster.send([{ kind: "updateGang", applicationID: "y", gang: null, runTimeLimitMs: hour }]);
    expect([cluster.running("x"), cluster.running("y")]).toEqual([0, 1]);
    cluster.send([update(1, []), update(2, [])]);
    expect(cluster.running("x")).toBe(1);
  });
});

describe("K-14 running work", () => {
  test("a booking evicts at its start, and the victim returns at its end", () => {
    const cluster = new SharedCluster(nodesOf(1, 8), { a: {}, demo: {} });
    cluster.tasks("endless", "a", 1, 8);
    announce(cluster, { ...stop, queues: ["root.Demo"], evict: true });
    cluster.tasks("demo", "demo", 1, 8, lasting(hour));
    cluster.wait(6 * hour - 1);
    expect(cluster.waitOf("demo")).toBe(4 * hour + stopMs);
    expect([cluster.rules, cluster.running("endless")]).toEqual([["window"], 0]);
    cluster.wait(1);
    expect(cluster.running("endless")).toBe(1);
  });

  test.each([
    ["stays without evict", false, whole, 0],
    ["loses the member", true, {}, 1],
    ["goes as a whole gang", true, whole, 2],
    ["stays if never preemptible", true, { policy: { neverPreempt: true } }, 0],
  ])("%s", (_, evict, options, lost) => {
    const cluster = new SharedCluster(
      nodesOf(2, 8),
      tenants({ a: 16 }, { "preemption.minruntime": "24h" }),
    );
    cluster.gang("x", "a", [[2, 8]], { spec: { disruption: "member" }, ...options });
    announce(cluster, { ...stop, evict }, 1).wait(5 * hour);
    expect(cluster.lost("x")).toBe(lost);
  });

  test.each([
    ["a long limit", lasting(50 * hour)],
    ["no limit", {}],
  ])("a holder expects the eviction of work with %s", (_, options) => {
    const cluster = new SharedCluster(nodesOf(2, 8));
    cluster.tasks("long", "a", 1, 8, { ...options, priority: -1 });
    announce(cluster, { ...stop, evict: true }, 1);
    cluster.gang("wide", "a", [[2, 8]], lasting(hour));
    cluster.restart();
    cluster.tasks("fills", "a", 1, 8, lasting(20 * hour));
    expect(cluster.reservationOf("wide")).toMatchObject({ startAt: 6 * hour, isFirm: true });
    cluster.wait(day);
    expect(cluster.waitOf("wide")).toBe(6 * hour);
  });

  test.each([
    [50, false],
    [4, true],
  ])("behind an older job of %ih, a start is called firm only if it is kept", (hours, isFirm) => {
    const cluster = new SharedCluster(nodesOf(2, 8));
    cluster.gang("older", "a", [[1, 8]], { limit: hours * hour, runs: hours * hour - minute });
    announce(cluster, { ...stop, evict: true }, 1);
    cluster.gang("wide", "a", [[2, 8]], lasting(hour));
    const { reservation } = cluster.explain("wide").obstacle;
    expect(reservation).toMatchObject({ startAt: 6 * hour, isFirm });
    cluster.wait(3 * day);
    expect(cluster.waitOf("wide") === 6 * hour).toBe(isFirm);
  });

  test.each([
    ["a whole gang", whole, 4],
    ["one member", { spec: { disruption: "member" } }, 6],
    ["nothing that is never preemptible", { policy: { neverPreempt: true } }, 50],
  ])("it expects that of %s, until the window is cancelled", (_, options, at) => {
    const cluster = new SharedCluster(nodesOf(2, 8), tenants({ a: 16 }));
    cluster.gang("long", "a", [[2, 8]], lasting(50 * hour, options));
    cluster.tasks("next", "a", 1, 8, lasting(hour));
    announce(cluster, { ...stop, evict: true }, 1);
    expect(cluster.reservationOf("next").startAt).toBe(at * hour);
    cluster.send([update(1, [])]);
    expect(cluster.reservationOf("next").startAt).toBe(50 * hour);
  });

  test.each([
    [1, 50],
    [2, 6],
  ])("an elastic gang with one spare member loses %i: a holder expects %ih", (count, at) => {
    const cluster = new SharedCluster(nodesOf(3, 8));
    cluster.gang("elastic", "a", [[2, 8]], lasting(50 * hour, whole));
    const job = cluster.jobs.get("elastic");
    cluster.send([cluster.ask(job, { size: { gpu: 8 }, group: "g0" })]);
    announce(cluster, { ...stop, evict: true }, count);
    cluster.gang("wide", "a", [[3, 8]], lasting(hour));
    expect(cluster.reservationOf("wide").startAt).toBe(at * hour);
  });

  test("a running leader keeps the capacity for its workers when a window is announced", () => {
    const cluster = new SharedCluster(nodesOf(1, 8));
    const spec = { minResources: { gpu: 8 } };
    cluster.gang("leader", "a", [[1, 1]], lasting(5 * hour, { spec }));
    announce(cluster, stop).send([cluster.ask(cluster.jobs.get("leader"), { size: { gpu: 7 } })]);
    expect(cluster.running("leader")).toBe(2);
  });

  test("it expects that of work without a limit only a day ahead", () => {
    const cluster = new SharedCluster(nodesOf(1, 8));
    cluster.tasks("service", "a", 1, 8);
    cluster.wait(100 * day);
    announce(cluster, { startAt: 103 * day, endAt: 104 * day, evict: true });
    cluster.tasks("next", "a", 1, 8, lasting(hour));
    cluster.wait(2 * day - 1);
    expect(cluster.partition.reservations).toBeUndefined();
    cluster.wait(1);
    expect(cluster.reservationOf("next").startAt).toBe(104 * day);
  });

  test("a required-node ask starts and stays on a closed node", () => {
    const cluster = closing(1, { startAt: 0, evict: true });
    cluster.tasks("daemon", "a", 1, 1, { tags: { "yunikorn.apache.org/requiredNode": "n1" } });
    cluster.send([]);
    expect(cluster.running("daemon")).toBe(1);
  });
});

test("the error for a Date in a window names its type", () => {
  const requests = [update(1, [{ startAt: new Date(0) }])];
  const { state } = closing(1);
  expect(JSON.stringify(advance(state, { requests }, state.now).response)).toContain(
    "got an instance of Date",
  );
});

describe("K-16 the pending reason", () => {
  test("says when the nodes open, and which limit would do", () => {
    const cluster = closing(1);
    cluster.tasks("x", "a", 1, 8, lasting(5 * hour));
    const explanation = cluster.explain("x");
    expect(explanation.obstacle).toMatchObject({
      kind: "window",
      opensAt: 6 * hour,
      backfillUntil: 4 * hour,
    });
    expect(renderExplanation(explanation)).toContain("they open in 6");
  });

  test.each([
    [8, [6]],
    [4, [6, 6]],
  ])(
    "of jobs of %i GPUs, only those that start then are told to wait for the opening",
    (gpus, hours) => {
      const cluster = closing(1);
      for (const id of "xy") cluster.tasks(id, "a", 1, gpus, lasting(5 * hour));
      const changes = [..."xy"].flatMap((id) =>
        cluster.explain(id).remedies.flatMap((it) => it.changes),
      );
      expect(changes.flatMap(({ until }) => (until ? until / hour : []))).toEqual(hours);
    },
  );

  test("nodes that never open are not reserved, and new ones are asked for", () => {
    const cluster = closing(1, { startAt: hour });
    cluster.tasks("x", "a", 1, 8, lasting(5 * hour));
    cluster.wait(2 * hour);
    expect(cluster.explain("x").obstacle).toEqual({ kind: "window", opensAt: null });
    const { nodes } = outstanding(cluster.state, [{ name: "gpu", resources: { gpu: 8 } }]);
    expect(nodes).toMatchObject([{ shape: "gpu", count: 1 }]);
  });
});

test.each([
  ["batch", [{ startAt: 5, endAt: 5 }], "endAt"],
  ["batch", [{ endAt: 5 }], "startAt"],
  ["batch", [null], "startAt"],
  ["batch", stop, "a list"],
  ["batch", [{ ...stop, queues: ["demo"] }], "full paths"],
  ["batch", range(17).map(() => stop), "at most 16"],
  ["modern", [stop], "batch profile"],
])("invalid windows under %s change nothing (%#)", (profile, windows, text) => {
  const create = (node, given?) => ({ ...update(node, given), action: "CREATE" });
  const requests = [
    create(1),
    { ...update(1, windows), schedulableResource: { gpu: 1 } },
    create(2, windows),
  ];
  const { state, response } = advance(
    createState({ config: configOf({ a: {} }), profile }),
    { requests },
    0,
  );
  const refusal = { code: "INVALID_WINDOW", reason: expect.stringContaining(text) };
  expect([...response.ignored, ...response.rejectedNodes]).toMatchObject([refusal, refusal]);
  expect(state.partitions[0].total).toEqual({});
});

describe("K-12 predicted run times", () => {
  const evicting = { ...stop, evict: true };
  const brief = { runs: 10 * minute };
  const never = { preemptionPolicy: { neverPreempt: true } };

  /** At 1h, after two jobs of ten minutes. */
  function withHistory(window, count = 2) {
    const cluster = new SharedCluster(nodesOf(count, 8));
    for (const id of ["past1", "past2"]) cluster.tasks(id, "a", 1, 1, brief);
    cluster.wait(hour);
    return announce(cluster, window);
  }

  test.each([
    ["twice its prediction before the window", 220, 220, evicting, {}],
    ["later", 221, 360, evicting, {}],
    ["before a window that does not evict", 60, 360, stop, {}],
    ["that is never preempted", 60, 360, evicting, { ask: never }],
    ["with a long limit", 60, 360, evicting, { limit: 5 * hour }],
    ["of a new user", 60, 360, evicting, { user: "new" }],
  ])("a job %s, submitted at minute %i, starts at %i", (_, at, start, window, options) => {
    const cluster = withHistory(window);
    cluster.wait(at * minute - hour);
    cluster.tasks("x", "a", 1, 8, { ...brief, ...options });
    cluster.wait(day);
    expect(cluster.waitOf("x")).toBe((start - at) * minute);
  });

  test("equal jobs that have to wait do not hide one that need not", () => {
    const cluster = withHistory(evicting);
    cluster.together(() => {
      for (const i of range(3)) cluster.tasks(`new${i}`, "a", 1, 8, { user: "new" });
      for (const i of range(3)) cluster.tasks(`never${i}`, "a", 1, 8, { ask: never });
      cluster.tasks("x", "a", 1, 8);
    });
    expect(cluster.waitOf("x")).toBe(0);
    cluster.wait(4 * hour);
    expect(cluster.evicted).toEqual(["x"]);
  });

  test("one member that would be spared keeps its job out, until it is withdrawn", () => {
    const cluster = withHistory(evicting);
    const member = { applicationID: "x", allocationKey: "spared" };
    cluster.tasks("ahead", "a", 1, 8, { user: "new" });
    cluster.together(() => {
      cluster.tasks("x", "a", 1, 8);
      cluster.send([{ kind: "ask", ...member, resourceAsk: { gpu: 1 }, ...never }]);
    });
    cluster.wait(hour);
    cluster.send([{ kind: "releaseAsk", ...member, terminationType: "STOPPED_BY_RM" }]);
    expect(cluster.waitOf("x")).toBe(hour);
  });

  test("a job uses the gap between two windows", () => {
    const cluster = withHistory(evicting, 1);
    cluster.send([update(1, [{ startAt: hour, endAt: 2 * hour }, evicting])]);
    cluster.tasks("x", "a", 1, 8, brief);
    expect([...obstacles(cluster.state)][0].obstacle).toMatchObject({ opensAt: 2 * hour });
    cluster.wait(day);
    expect(cluster.waitOf("x")).toBe(hour);
  });

  test("a stream of brief jobs does not push a gang past the window", slow, () => {
    const cluster = withHistory(evicting);
    for (const i of range(30))
      cluster.later(i * 6 * minute, () => cluster.tasks(`brief${i}`, "a", 1, 8, brief));
    cluster.wait(minute);
    cluster.gang("gang", "a", [[2, 8]], lasting(hour, { user: "bob" }));
    cluster.wait(day);
    expect(cluster.waitOf("gang")).toBeLessThan(30 * minute);
  });
});
