import { describe, expect, test } from "vitest";
import { hour, minute, nodesOf, range } from "../support/cluster.js";
import { configOf, consolidation, SharedCluster, tenants } from "../support/shared-cluster.js";
import * as timeline from "../support/timeline.js";

const { asks, closes, declared, drain, ends, fails, play, refusing, runs, update } = timeline;
const two = { models: ["fast", "fast"] };
const queue = { properties: { "preemption.withinqueue": "enabled" } };
const urgent = (key, size = 8) => asks(key, size, "w", { priority: 5 });
const mixed = { models: ["fast", "slow", "slow"] };
const announced = { placeholderAsk: { gpu: 24 } };
const leading = (minResources) => declared(1, { minResources, disruption: "member" });

describe("after the failures of a on n1 and b on n2", () => {
  const refused = { ...two, host: refusing("c", "n1") };

  test.each([
    ["its size", [8, "w"], [4, "w"], "c@n2 (a@n1)"],
    ["a larger size before a smaller one", [2, "w"], [8, "w"], "c@n2 (a@n1)"],
    ["its task group", [6, "x"], [8, "w"], "c@n2 (a@n1)"],
  ])("an ask takes the place of %s", (_, a, b, layout) => {
    const failed = [runs("a@n1", ...a), runs("b@n2", ...b), fails("a b")];
    expect(play(two, failed, asks("c", 4)).layout).toBe(layout);
  });

  test.each([
    ["free capacity beside a smaller place", [2, "w"], "c@n2 (b@n2)"],
    ["free capacity beside another group's place", [4, "x"], "c@n2 (b@n2)"],
    ["no capacity of another group", [8, "x"], "(a@n1) (b@n2)"],
  ])("an ask that n1 refuses takes %s", (_, b, layout) => {
    const failed = [runs("a@n1", 4), runs("b@n2", ...b), fails("a b")];
    expect(play(refused, failed, asks("c", 4)).layout).toBe(layout);
  });

  test.each([
    [4, [8, "w"]],
    [4, [4, "x"]],
    [8, [4, ""]],
  ])("an ask that n1 refuses does not overfill n2: %i, %j", (a, b) => {
    const failed = [runs("a@n1", a), runs("b@n2", ...b), runs("r@n2", 8 - b[0] || { vcore: 1 })];
    expect(play(refused, failed, fails("a b"), asks("c", 4)).layout).not.toMatch(/c@n2.*b@n2/);
  });

  test("a smaller ask takes the place that still has a node", () => {
    const failed = [runs("a@n1 b@n2"), drain("n1"), fails("a b")];
    expect(play(two, failed, asks("c", 4)).layout).toBe("c@n2 (a@)");
  });

  test.each([
    ["an equal place", refused, "c@n2 (a@n1)"],
    ["the place of its new flavor", { ...mixed, host: refusing("c", "n1", "n2") }, "c@n3 (a@n1)"],
  ])("an ask that n1 refuses uses up %s", (_, options, layout) => {
    expect(play(options, runs("a@n1 b@n2"), fails("a b"), asks("c")).layout).toBe(layout);
  });
});

test.each([
  ["in its task group, beside another member", "a@n1 b@n2", "w", "b@n2 c@n1"],
  ["without a task group, if nothing else runs", "a@n1", "", "c@n1"],
])("a larger retry takes its place %s", (_, members, group, layout) => {
  expect(play(two, runs(members, 6, group), fails("a"), asks("c", 8, group)).layout).toBe(layout);
});

test("a gang does not start on the quota of a place that stays held", () => {
  const taskGroups = ["w", "x"].map((name) => ({ name, minMember: 1 }));
  const options = { ...two, job: { gang: { taskGroups } }, queue: { max: { gpu: 12 } } };
  const failed = [runs("a@n1 b@n1", 4), runs("c@n2", 4, "x"), fails("a b c")];
  expect(play(options, failed, asks("d", 4), asks("e", 8, "x")).layout).not.toContain("e@");
});

describe("with flavors, a place", () => {
  const only = (flavor) => [8, "w", { flavors: [flavor] }];

  test("is not used up by an ask that refuses its flavor", () => {
    const { layout } = play(mixed, runs("a@n1"), fails("a"), asks("c", ...only("slow")));
    expect(layout).toBe("c@n2 (a@n1)");
  });

  test("is used up by its own retry after relabelling", () => {
    const failed = [asks("a", ...only("slow")), 1, fails("a")];
    const relabel = update("n2", { attributes: { model: "fast" } });
    expect(play(mixed, failed, relabel, asks("c", ...only("slow"))).layout).toBe("c@n3");
  });

  test("keeps the quota of its flavor without its node", () => {
    const options = { ...mixed, queue: { max: { "gpu@slow": 8 } } };
    const failed = [runs("a@n2"), fails("a"), drain("n2")];
    expect(play(options, failed, asks("r", ...only("slow"))).layout).toBe("(a@)");
  });
});

describe("no node is held for", () => {
  const crashes = range(7).flatMap((i) => [runs(`a${i}@n1`), fails(`a${i}`)]);
  const preempted = [closes("n1", 1, true), 2, fails("a", "PREEMPTED_BY_SCHEDULER")];
  const succeeds = ends("a", undefined, { succeeded: true });
  test.each([
    ["a preempted member", {}, [runs("a@n1"), ...preempted], ""],
    ["a member on a closed node", {}, [runs("a@n1"), closes("n1", 1), 2, fails("a")], "(a@)"],
    ["an early failure after a crash loop", {}, crashes, ""],
    ["a gang with no grace", declared(1, { gracePeriodMs: 0 }), [runs("a@n1"), fails("a")], ""],
    ["a drained placeholder", announced, [runs("a@n1 p@n2"), drain("n2"), fails("p")], "a@n1"],
    ["a job that completes", {}, [runs("a@n1 p@n2 p2@n2", 4), succeeds, fails("p")], "p2@n2"],
    ["a placeholder that timed out", {}, [runs("a@n1 p@n2"), 901, ends("p", "TIMEOUT")], "a@n1"],
  ])("%s", (_, job, steps, layout) => {
    expect(play({ ...two, job }, steps).layout).toBe(layout);
  });

  test("a stopping member of a gang that has failed", () => {
    const job = { ...announced, gangSchedulingStyle: "Hard" };
    const started = [runs("p1@n1 p2@n2"), asks("a"), 1, ends("p1", "PLACEHOLDER_REPLACED")];
    const stopping = [899, runs("a@n1", 8, "w", { stopsAt: 930_000 }), 910];
    expect(play({ ...two, job }, started, stopping, fails("a")).layout).toBe("p2@n2");
  });
});

test("a lost placeholder keeps its node while its gang is incomplete", () => {
  const { layout } = play({ ...two, job: announced }, runs("p1@n1 p2@n2"), fails("p2"));
  expect(layout).toBe("p1@n1 (p2@n2)");
});

test.each([
  ["the placeholder timeout", announced, 10, 900],
  ["its own end, if that is later", announced, 800, 1100],
  ["its own end in a declared gang", declared(2), 10, 310],
])("the place of a retry that takes a spare placeholder lasts until %s", (_, job, at, until) => {
  const retry = [at, fails("b"), asks("c", 2), at, ends("p", "PLACEHOLDER_REPLACED")];
  const { application } = play({ job }, runs("a@n1 b@n1 p@n1", 2), retry);
  expect(application.held).toMatchObject([{ expiresAt: until * 1000 }]);
});

test("the place of a placeholder that was too small expires although nothing runs", () => {
  const cancelled = [runs("p@n1"), asks("a", 9), 1, ends("p", "TIMEOUT")];
  const layoutAt = (at) => play({ job: { placeholderAsk: { gpu: 8 } } }, cancelled, at).layout;
  expect([899, 901].map(layoutAt)).toEqual(["(p@n1)", ""]);
});

test("A-02 a job completes if the replacement of its leader never comes", () => {
  const { application } = play({ job: leading({ gpu: 8 }) }, asks("a", 4), 1, fails("a"), 3600);
  expect(application).toBeUndefined();
});

describe("while an ask waits for its victim", () => {
  const retry = [runs("a@n1 r@n1 b@n2", 4), fails("a b"), drain("n2"), urgent("c")];
  const worker = [runs("r@n2", 4), urgent("a"), 1, urgent("b", 6)];
  test.each([
    ["the remainder of a leader lasts", leading({ gpu: 16 }), [runs("r@n1"), urgent("a"), 100], 1],
    ["the remainder of a running leader expires", leading({ gpu: 12, vcore: 1 }), [worker, 50], 0],
    ["another place expires", declared(1, { gracePeriodMs: 45_000 }), [retry, 50], 0],
  ])("%s", (_, gang, steps, count) => {
    const job = { ...gang, executionTimeoutMilliSeconds: 45_000 };
    expect(play({ ...two, queue, job }, steps).application.held ?? []).toHaveLength(count);
  });

  test("it uses up only one place", () => {
    const { layout } = play({ ...two, queue }, retry, 60, ends("r", "PREEMPTED_BY_SCHEDULER"));
    expect(layout).toMatch(/^c@n1 \(.@\w*\)$/);
  });
});

test.each([
  [15, true],
  [13, false],
])("K-11 with a total of %i, a worker preempts and starts before a window: %s", (gpu, starts) => {
  const options = { models: ["fast", "fast", "fast"], queue, job: leading({ gpu }) };
  const started = [runs("r1@n2 r2@n3", 4), urgent("a", 7), 1, closes("n2", 600), closes("n3", 600)];
  const { layout } = play(options, started, urgent("b"), 60, ends("r1 r2"));
  expect(layout.includes("b@")).toBe(starts);
});

describe("in modern, a failure on a reserved node", () => {
  const reservedBy = (key) => {
    const options = { ...two, profile: "modern", host: refusing(key, "n2") };
    return play(options, runs("a@n1"), asks(key), 10, 20, fails("a"));
  };

  test("lets the job's own ask take the place", () => {
    expect(reservedBy("b").layout).toBe("b@n1");
  });

  test("leaves the reservation of another job", () => {
    const { asks } = reservedBy("r").state.partitions[0].applications.get("rival");
    expect(asks.get("r").claim.madeAt).toBeLessThan(10_000);
  });
});

describe("B-54 the preemption of a, beside the place of b", () => {
  const tree = (...groups) => {
    const taskGroups = ["w", "x"].map((name, i) => ({ name, minMember: 1, ...groups[i] }));
    return { gang: { disruption: "member", minGroups: 1, taskGroups } };
  };
  const whole = { disruption: "gang" };
  test.each([
    ["ends it in a gang that is disrupted whole", declared(2), "w", "a@n1"],
    ["leaves it in any other gang", declared(2, { disruption: "member" }), "w", "a@n1 (b@n2)"],
    ["ends it in a group that is disrupted whole", tree(whole), "w", "a@n1"],
    ["leaves it in any other group", tree({}, whole), "w", "a@n1 (b@n2)"],
    ["leaves it in a second group", tree(whole, whole), "x", "a@n1 (b@n2)"],
  ])("%s", (_, job, group, layout) => {
    const failed = [runs("a@n1"), runs("b@n2", 8, group), fails("b")];
    // A booking preempts, whereas any other window would count as the loss of a node.
    const booking = closes("n1", 1, true, { queues: ["root.other"] });
    const played = play({ ...two, job }, failed, booking, 2);
    expect(played.layout).toBe(layout);
    expect(played.application.gang?.lostTo).not.toBe("grace-period");
  });

  test("leaves it in a group that runs on without a", () => {
    const options = { ...two, job: declared(1, { minGroups: 1 }) };
    const failed = [runs("b@n2 c@n2 a@n1", 4), fails("b"), closes("n1", 1, true), 2];
    const { layout } = play(options, failed, ends("a", "PREEMPTED_BY_SCHEDULER"));
    expect(layout).toBe("c@n2 (b@n2)");
  });
});

describe("the place of a member that is being moved", () => {
  const queues = tenants({ a: 8, b: 8 }, consolidation("guaranteed"));
  function movedWith(requests) {
    const cluster = new SharedCluster(nodesOf(2, 8), queues);
    cluster.tasks("small", "b", 2, 4, { on: [1, 2], stopsAfter: 2 * minute, limit: hour });
    cluster.tasks("large", "a", 1, 8);
    cluster.wait(minute / 2);
    expect(cluster.rules).toEqual(["consolidation"]);
    cluster.send(requests);
    cluster.tasks("rival", "a", 1, 4);
    cluster.wait(3 * minute);
    return cluster;
  }

  test("is not shortened by a reload of preemption.maxgraceperiod", () => {
    const config = configOf(queues, { "preemption.maxgraceperiod": "10s" });
    expect(movedWith([{ kind: "configure", config }]).waitOf("rival")).toBe(Infinity);
  });

  test("K-11 does not let it start into a window", () => {
    expect(movedWith([closes("n1", 3660), closes("n2", 3660)]).running("small")).toBe(1);
  });
});
