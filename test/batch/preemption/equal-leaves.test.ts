// Equal jobs of equal, empty leaves share a failed search. The reference mode searches for each.
import { expect, test } from "vitest";
import { advanceWithout, findDifference } from "../../simulation/reference.js";
import { loadCountedCore } from "../../support/counted-core.js";
import { costly } from "../../support/tiers.js";
import { dice, hour, minute, nodesOf, range, seeds } from "../support/cluster.js";
import { consolidation, fairShare, fence, SharedCluster } from "../support/shared-cluster.js";

const leavesOf = (prefix, count, queueOf = (_) => ({})) =>
  Object.fromEntries(range(count).map((i) => [`${prefix}${i}`, queueOf(i)]));

/** A cluster that repeats each call in the reference mode, and expects the same result. */
function compared(nodes, queues, root) {
  const cluster = new SharedCluster(nodes, queues, { root });
  const reference = advanceWithout();
  cluster.observe = (call, fast) => {
    const [expected, actual] = [reference(...call), fast].map(({ state, response }) => ({
      state,
      ...response,
    }));
    expect(findDifference(actual, expected)).toBeUndefined();
  };
  return cluster;
}

const withProperty = (key, value) => ({ properties: { [key]: value } });

const withLeaf = { queues: { leaf: {} } };
const preemptionFence = withProperty("preemption.policy", "fence");

test.each([
  ["a preemption fence", { hindered: preemptionFence }],
  ["no priority fence", { hindered: {}, open: { properties: fence }, priority: -1 }],
  ["a priority offset", { hindered: withProperty("priority.offset", "-1") }],
  ["a low weight", { hindered: withProperty("fairshare.weight", "0.6") }],
  ["a maximum", { hindered: { max: { gpu: 8 } } }],
  ["a fenced parent", { hindered: { ...preemptionFence, ...withLeaf }, open: withLeaf }],
])("B-34 an empty leaf reclaims although many with %s cannot", (_, site) => {
  const { hindered, open = {}, priority = 0 } = site;
  const others = leavesOf("a", 12, () => hindered);
  const below = open.queues ? ".leaf" : "";
  const cluster = compared(nodesOf(2, 16), { big: {}, ...others, open }, fairShare);
  cluster.tasks("service", "big", 2, 16);
  cluster.wait(2 * hour);
  for (const name of Object.keys(others)) {
    // An urgent job that cannot preempt lets its leaf search first.
    const policy = { allowPreemptOther: false };
    cluster.tasks(`urgent-${name}`, name + below, 1, 1, { priority: 9, policy });
    cluster.tasks(name, name + below, 1, 16, { priority });
  }
  cluster.tasks("open", `open${below}`, 1, 16, { priority });
  cluster.wait(10 * minute);
  expect([cluster.evicted, cluster.running("open")]).toEqual([["service"], 1]);
});

const variants = [
  preemptionFence,
  withProperty("preemption.withinqueue", "enabled"),
  withProperty("preemption.lostworkbudget", "0%"),
  withProperty("priority.offset", "-1"),
  withProperty("priority.offset", "1"),
  withProperty("fairshare.weight", "0.5"),
  withProperty("fairshare.weight", "4"),
  { properties: fence },
  { properties: consolidation("always") },
  { max: { gpu: 8 } },
  { guaranteed: { gpu: 4 } },
  { maxapplications: 1 },
];

test("B-34 sites with many empty leaves decide as the reference mode does", {
  ...costly,
  timeout: 900_000,
}, () => {
  const rules = seeds(12).flatMap((seed) => {
    const { int, pick, oneIn } = dice(seed);
    const kinds = [{}, pick(...variants), pick(...variants)];
    const users = () => leavesOf("u", 10, () => pick(...kinds));
    const teams = {
      x: { queues: users() },
      y: { ...pick(...variants.slice(0, 8)), queues: users() },
    };
    const root = { ...fairShare, ...(oneIn(3) && { "fairshare.halflife": "2h" }) };
    const cluster = compared(nodesOf(int(2, 4), 8), teams, root);
    for (const i of range(45)) {
      const queue = i < 5 ? "x.u0" : `${pick("x", "y")}.u${int(0, 9)}`;
      const options = { priority: pick(0, 1, 1), runs: int(20, 240) * minute };
      cluster.gang(`j${i}`, queue, [[1, pick(2, 4, 8, 8)]], options);
      cluster.wait(pick(0, 0, 0, 20) * minute);
    }
    cluster.wait(4 * hour);
    return cluster.rules;
  });
  expect(rules).toContain("fair-share");
});

test("B-34 reclaim costs in proportion to the queues with jobs", costly, async () => {
  const core = await loadCountedCore();
  const workAmong = (waiting, idle) => {
    const own = leavesOf("u", waiting, (i) => ({ submitacl: `user${i}` }));
    const queues = { ...own, ...leavesOf("idle", idle) };
    const cluster = new SharedCluster(nodesOf(8, 8), queues, { core, root: fairShare });
    for (const i of range(waiting)) {
      const runs = (10 + ((i * 37) % 200)) * minute;
      cluster.tasks(`j${i}`, `u${i}`, 1, 2 ** (i % 4), { runs, limit: 4 * hour });
    }
    cluster.wait(10 * minute);
    return core.workOf(() => cluster.wait(2 * hour));
  };
  const work = workAmong(60, 0);
  expect(workAmong(600, 0) / work).toBeLessThan(15);
  expect(workAmong(60, 540) / work).toBeLessThan(1.6);
});
