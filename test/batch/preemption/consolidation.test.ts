import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import {
  day,
  guaranteed,
  hour,
  minute,
  nodesOf,
  racks,
  range,
  second,
  selecting,
} from "../support/cluster.js";
import { consolidation, fence, SharedCluster, tenants } from "../support/shared-cluster.js";

const allowed = consolidation("guaranteed");

/** Queue b has a task on each of two nodes, and queue a asks for a whole node. */
function fragmented({
  queues = tenants({ a: 8, b: 8 }, allowed),
  size = 1,
  small = {},
  options = {},
} = {}) {
  const cluster = new SharedCluster(nodesOf(2, 8), queues, options);
  cluster.tasks("small", "b", 2, size, { on: [1, 2], ...small });
  cluster.tasks("large", "a", 1, 8);
  return cluster;
}
const outcome = (cluster) => [cluster.running("large"), cluster.running("small"), cluster.rules];
const moved = [1, 2, ["consolidation"]];

test.each([1, 4])("a task of %i moves for a job within its guarantee", (size) => {
  const cluster = fragmented({ size });
  cluster.wait(day);
  expect(outcome(cluster)).toEqual(moved);
  expect(cluster.waitOf("large")).toBeLessThan(minute);
});

test("always also serves a borrower, once it has waited", () => {
  const cluster = fragmented({ queues: tenants({ a: 0, b: 8 }, consolidation("always")) });
  cluster.wait(2 * minute);
  expect(cluster.evicted).toEqual([]);
  cluster.restart();
  cluster.wait(hour);
  expect(outcome(cluster)).toEqual(moved);
});

const withProperties = (properties) => ({
  queues: tenants({ a: 8, b: 8 }, { ...allowed, ...properties }),
});

test.each([
  ["by default", { queues: tenants({ a: 8, b: 8 }) }],
  [
    "if only the preemptor's queue allows it",
    { queues: { ...tenants({ a: 8 }, allowed), b: guaranteed(8) } },
  ],
  ["for a borrower under guaranteed", { queues: tenants({ a: 4, b: 8 }, allowed) }],
  ["without a new place", { size: 5, queues: tenants({ a: 8, b: 10 }, allowed) }],
  ["with a higher priority", { small: { priority: 1 } }],
  ["with neverPreempt", { small: { policy: { neverPreempt: true } } }],
  ["with movable: false", { small: { policy: { movable: false } } }],
  ["across a preemption fence", withProperties({ "preemption.policy": "fence" })],
  ["where preemption is disabled", withProperties({ "preemption.policy": "disabled" })],
  ["before its minimum run time", withProperties({ "preemption.minruntime": "48h" })],
  [
    "against a disruption budget",
    { options: { host: { budgetViolations: (victims) => victims.length } } },
  ],
])("nothing moves %s", (_, setup) => {
  const cluster = fragmented(setup);
  cluster.wait(day);
  expect(outcome(cluster)).toEqual([0, 2, []]);
});

test.each([
  [1, 0],
  [2, 2],
])("with at most %i victims per call, %i tasks leave a node that has two", (perCall, count) => {
  const cluster = new SharedCluster(nodesOf(2, 8), tenants({ a: 8, b: 8 }, allowed), {
    evictions: { perCall },
  });
  cluster.tasks("small", "b", 4, 1, { on: [1, 1, 2, 2] });
  cluster.tasks("large", "a", 1, 8);
  cluster.wait(hour);
  expect([cluster.lost("small"), cluster.running("small")]).toEqual([count, 4]);
});

test("a priority fence lets work of a higher priority move", () => {
  const cluster = fragmented({ ...withProperties(fence), small: { priority: 1 } });
  cluster.wait(hour);
  expect(outcome(cluster)).toEqual(moved);
});

test.each([
  [2, 8, 1],
  [4, 8, 1],
  [4, 7, 0],
])("a gang of 2 × %i moves whole for a job of %i, unless it is larger", (size, wanted, starts) => {
  const cluster = new SharedCluster(nodesOf(2, 8), tenants({ a: 8, b: 8 }, allowed));
  cluster.gang("small", "b", [[2, size]], { on: [1, 2] });
  cluster.tasks("large", "a", 1, wanted);
  cluster.wait(day);
  expect([cluster.running("large"), cluster.running("small"), cluster.lost("small")]).toEqual([
    starts,
    2,
    2 * starts,
  ]);
});

test("a new place must pass the node filters of the moved task", () => {
  const cluster = new SharedCluster(racks(1, 1), tenants({ a: 8, b: 8 }, allowed), {
    constraints: true,
  });
  cluster.tasks("pinned", "b", 1, 1, { tags: selecting({ rack: "r1" }) });
  cluster.tasks("free", "b", 1, 3, { on: [2] });
  cluster.tasks("large", "a", 1, 8);
  cluster.wait(hour);
  expect([cluster.nodesOf("large"), cluster.evicted]).toEqual([["n2"], ["free"]]);
});

test.each([false, true])("the new place is held while the task stops (restart: %s)", (restarts) => {
  const cluster = fragmented({ size: 4, small: { stopsAfter: 25 * second } });
  cluster.wait(40 * second);
  if (restarts) cluster.restart();
  cluster.tasks("rival", "b", 1, 4, { priority: 5 });
  expect(cluster.explain("rival").held).toMatchObject([
    { applicationID: "small", purpose: "move" },
  ]);
  cluster.wait(hour);
  expect(outcome(cluster)).toEqual(moved);
});

test("the new place expires if the task does not come back", () => {
  const cluster = fragmented({ size: 4, small: { retry: false } });
  cluster.wait(minute);
  cluster.tasks("rival", "b", 1, 4);
  expect(cluster.running("rival")).toBe(0);
  cluster.wait(20 * minute);
  expect(cluster.running("rival")).toBe(1);
});

test.each([5, 6, 7])(
  "of %i tasks on each node, the borrowed ones are reclaimed and the others move",
  (count) => {
    const cluster = new SharedCluster(nodesOf(2, 8), tenants({ a: 8, b: 8 }, allowed));
    const ids = range(2 * count).map((i) => `small${i}`);
    for (const [i, id] of ids.entries()) cluster.tasks(id, "b", 1, 1, { on: [1 + (i % 2)] });
    cluster.tasks("large", "a", 1, 8);
    cluster.wait(day);
    expect(cluster.waitOf("large")).toBeLessThan(minute);
    expect(ids.filter((id) => cluster.running(id))).toHaveLength(8);
    expect(cluster.evicted).toHaveLength(count);
    expect(new Set(cluster.rules)).toEqual(new Set(["guarantee", "consolidation"]));
  },
);

test("two tenants get their nodes from a third that is spread over the cluster", () => {
  const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 8, b: 16, c: 8 }, allowed));
  cluster.tasks("small", "a", 3, 2, { on: [1, 2, 3] });
  cluster.gang("gang", "b", [[2, 8]]);
  cluster.wait(hour);
  cluster.tasks("large", "c", 1, 8);
  cluster.wait(minute);
  expect(["small", "gang", "large"].map((id) => cluster.running(id))).toEqual([3, 2, 1]);
});

test("a borrower does not move work to take what is being collected for a reservation", () => {
  const cluster = new SharedCluster(nodesOf(4, 8), { a: {} }, { root: consolidation("always") });
  for (const [i, size] of [4, 4, 8, 8].entries())
    cluster.tasks(`t${i}`, "a", 1, size, { on: [i + 1], limit: 3 * hour, runs: 3 * hour });
  cluster.gang("wide", "a", [[4, 8]], { limit: hour, runs: hour });
  cluster.wait(minute);
  cluster.tasks("late", "a", 1, 8, { limit: 20 * hour, runs: 20 * hour });
  cluster.wait(5 * hour);
  expect([cluster.waitOf("wide"), cluster.evicted]).toEqual([3 * hour, []]);
});

test("work that can run anywhere makes way on a scarce GPU model", () => {
  const nodes = ["new", "old"].flatMap((model) => nodesOf(1, 8, { model }));
  const cluster = new SharedCluster(nodes, tenants({ a: 8, b: 8 }, allowed), { constraints: true });
  cluster.tasks("small", "a", 1, 8, { on: [1] });
  cluster.tasks("large", "b", 1, 8, { tags: selecting({ model: "new" }) });
  cluster.wait(day);
  expect(outcome(cluster)).toEqual([1, 1, ["consolidation"]]);
});

test.each([0, 80])(
  "no moves are tried for gangs that do not fit in sum, %i guaranteed",
  slow,
  (size) => {
    const [alone, together] = [{}, consolidation("always")].map((properties) => {
      let calls = 0;
      const host = { budgetViolations: () => 0 * calls++ };
      const root = { "preemption.withinqueue": "enabled", ...properties };
      const cluster = new SharedCluster(nodesOf(10, 8), tenants({ a: size, b: 80 }), {
        root,
        host,
      });
      cluster.tasks("own", "a", 2, 2);
      for (const i of range(38))
        cluster.tasks(`task${i}`, "b", 1, 2, { runs: i < 3 && (11 + i) * minute });
      for (const i of range(4)) cluster.gang(`gang${i}`, "a", [[2, 8]], { priority: 1 });
      cluster.wait(20 * minute);
      expect(cluster.evicted).toEqual([]);
      return calls;
    });
    // There is one more round of searches, when the gangs have waited long enough to move others.
    expect(together).toBeLessThan(2 * alone);
  },
);
