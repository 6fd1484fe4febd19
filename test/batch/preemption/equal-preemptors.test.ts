// A round retries only the first of equal preemptors. None of the others may be left waiting.
import { expect, test } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import { advance, obstacles } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { hour, minute, nodesOf, owner, racks, range, second } from "../support/cluster.js";
import { configOf, consolidation, fairShare, SharedCluster } from "../support/shared-cluster.js";

const protectedForAnHour = { "preemption.minruntime": "1h" };
const inRack = (rack) => podTags({ constraints: { nodeSelector: { rack } } });
const started = ({ jobs }) =>
  [...jobs.values()].filter((job) => job.queue === "a" && job.live.size > 0);

/** 30 equal jobs that have searched in vain, because their victims are too young. */
function backlog(queues = owner(96), root = {}, groups = [[1, 8]]) {
  const cluster = new SharedCluster(nodesOf(24, 8), queues, {
    root: { ...protectedForAnHour, ...root },
  });
  cluster.tasks("service", "b", 24, 8);
  for (const i of range(30)) cluster.gang(`j${i}`, "a", groups, { plain: groups.length === 1 });
  cluster.wait(minute);
  return cluster;
}

test.each([
  ["tasks for a guarantee", owner(96), {}, [[1, 8]]],
  [
    "gangs of two sizes for a guarantee",
    owner(96),
    {},
    [
      [1, 2],
      [1, 6],
    ],
  ],
  ["tasks for a fair share", { a: {}, b: {} }, fairShare, [[1, 8]]],
])("C-154 equal %s preempt in one round, in their order", slow, (_, queues, root, groups) => {
  for (const restarts of [false, true]) {
    const cluster = backlog(queues, root, groups);
    if (restarts) cluster.restart();
    cluster.wait(hour);
    expect(started(cluster).map(({ id, startedAt }) => [id, startedAt])).toEqual(
      range(12).map((i) => [`j${i}`, hour + 5 * second]),
    );
  }
});

test("C-154 a round rewrites one job of a backlog, and all keep their reason", () => {
  const cluster = backlog();
  const { applications: before } = cluster.partition;
  cluster.addNodes(nodesOf(1, 1));
  const changed = [...cluster.partition.applications.rows()].filter(
    (app) => app !== before.get(app.id),
  );
  expect(changed.map(({ id }) => id)).toEqual(["j0"]);
  expect(obstacles(cluster.state).map(({ noVictims }) => noVictims)).toEqual(
    range(30).map(() => "later"),
  );
});

test("C-154 a backlog that outranks nothing in its leaf searches again once it does", () => {
  const root = { "preemption.withinqueue": "enabled" };
  const cluster = new SharedCluster(nodesOf(2, 8), { a: {} }, { root });
  cluster.tasks("service", "a", 2, 8, { priority: 1 });
  for (const i of range(5)) cluster.tasks(`j${i}`, "a", 1, 8, { priority: 1 });
  cluster.wait(minute);
  const { applications: before } = cluster.partition;
  cluster.addNodes(nodesOf(1, 1));
  cluster.wait(minute);
  expect(cluster.partition.applications.get("j0")).toBe(before.get("j0"));
  cluster.together(() => {
    cluster.addNodes(nodesOf(1, 8));
    cluster.tasks("low", "a", 1, 8, { on: [4] });
  });
  cluster.wait(minute);
  expect([cluster.evicted, cluster.running("j0")]).toEqual([["low"], 1]);
});

test.each([
  ["node filter", { tags: inRack("r1"), priority: 1 }, { tags: inRack("r2"), priority: 1 }],
  ["priority", {}, { priority: 1 }],
])("C-154 a backlog without victims does not hide jobs with another %s", (_, hopeless, able) => {
  const root = { ...protectedForAnHour, "application.sort.priority": "disabled" };
  const cluster = new SharedCluster(racks(1, 2), owner(24), { root, constraints: true });
  cluster.tasks("fixed", "b", 1, 8, { on: [1], priority: 2 });
  cluster.tasks("service", "b", 2, 8, { priority: 1 });
  for (const i of range(60)) cluster.tasks(`j${i}`, "a", 1, 8, i % 30 === 29 ? able : hopeless);
  cluster.wait(hour + 5 * second);
  expect(started(cluster).map(({ id }) => id)).toEqual(["j29", "j59"]);
});

test("C-154 the others preempt if the next job is removed during a round", () => {
  const cluster = backlog();
  cluster.wait(58 * minute);
  cluster.now = hour;
  cluster.state = advance(cluster.state, { maxSteps: 1 }, hour).state;
  cluster.send([{ kind: "removeApplication", applicationID: "j1" }]);
  cluster.wait(25 * second);
  expect(started(cluster)).toHaveLength(11);
});

test("Q-105 a reload that grants a guarantee lets a backlog preempt", () => {
  const cluster = backlog({ a: {}, b: {} });
  cluster.wait(hour);
  cluster.send([
    { kind: "configure", config: configOf({ ...owner(40), c: {} }, protectedForAnHour) },
  ]);
  cluster.wait(5 * second);
  expect(started(cluster)).toHaveLength(5);
});

test("C-154 the first of many kinds of job searches for moves soon after a change", slow, () => {
  const size = (gpu, memory) => ({ gpu, memory });
  const rack = (name, count, gpu) => nodesOf(count, size(gpu, 99), { rack: name });
  const options = { root: consolidation("always"), constraints: true };
  const cluster = new SharedCluster(
    [...rack("used", 1, 8), ...rack("idle", 1, 8)],
    undefined,
    options,
  );
  const tags = inRack("used");
  cluster.tasks("small", "a", 1, 1, { tags });
  for (const i of range(12)) cluster.tasks(`j${i}`, "a", 1, size(8, i + 1), { tags });
  cluster.wait(11 * minute);
  cluster.addNodes(rack("idle", 1, 1));
  expect(cluster.wakeAt).toBe(11 * minute + 15 * second);
  cluster.wait(5 * minute);
  expect(cluster.wakeAt).toBeGreaterThan(30 * minute);
  cluster.addNodes(rack("used", 1, 1));
  cluster.wait(5 * minute);
  expect(cluster.rules).toEqual(["consolidation"]);
  expect(cluster.waitOf("j0")).toBe(16 * minute + 5 * second);
});

/** Entitled jobs of different sizes whose searches fail, and a last one that a new label helps. */
function behindFailing(count, last = {}) {
  const size = { gpu: 8, memory: 999 };
  const cluster = new SharedCluster(nodesOf(1, size), owner(4), { constraints: true });
  cluster.tasks("borrower", "b", 1, 8);
  for (const i of range(count))
    cluster.tasks(`ahead${i}`, "a", 1, { gpu: 4, memory: i + 1 }, { tags: inRack("none") });
  cluster.tasks("last", "a", 1, 4, { tags: inRack("new"), ...last });
  cluster.wait(2 * minute);
  cluster.send([{ kind: "node", action: "UPDATE", nodeID: "n1", attributes: { rack: "new" } }]);
  cluster.wait(hour);
  return cluster;
}

test.each([
  ["at once behind three failing jobs", 3, {}, 2],
  ["within five minutes behind four", 4, {}, 5],
  ["within five minutes behind 40", 40, {}, 5],
  ["at once if it has the highest priority", 40, { priority: 1 }, 2],
])("C-154 a failed search is repeated %s", (_, count, last, minutes) => {
  expect(behindFailing(count, last).waitOf("last")).toBe(minutes * minute + 5 * second);
});

test("C-154 a first search is not deferred behind jobs that exceed the guarantee", slow, () => {
  const cluster = new SharedCluster(nodesOf(1, { gpu: 8, memory: 999 }), owner(4));
  cluster.tasks("borrower", "b", 1, 8);
  for (const i of range(100)) cluster.tasks(`ahead${i}`, "a", 1, { gpu: 8, memory: i + 1 });
  cluster.tasks("last", "a", 1, 4);
  cluster.wait(minute);
  expect(cluster.waitOf("last")).toBe(35 * second);
});

test.each([
  [{ perCall: 12 }, 65],
  [{ perQueueAndMinute: 20 }, 95],
])(
  "C-154 jobs of different sizes reclaim as fast as the limit %o allows",
  slow,
  (evictions, seconds) => {
    const cluster = new SharedCluster(nodesOf(5, { gpu: 8, memory: 999 }), owner(40), {
      evictions,
    });
    cluster.tasks("borrower", "b", 40, 1, { retry: false });
    for (const i of range(36)) cluster.tasks(`j${i}`, "a", 1, { gpu: 1, memory: i + 1 });
    cluster.wait(10 * minute);
    expect(cluster.waitOf("j35")).toBe(seconds * second);
  },
);
