// Victims that are legal in only one order, on more nodes than the exhaustive search covers.
import { expect, onTestFinished, test, vi } from "vitest";
import { GangLosses } from "../../../src/core/flow/preemption/units/gang-losses.js";
import { costly, slow } from "../../support/tiers.js";
import { dice, hour, minute, nodesOf, range } from "../support/cluster.js";
import { SharedCluster, tenants } from "../support/shared-cluster.js";

const nodes = 30;

/** Queue `b` fills each node with `fill`, and then an owner asks for a gang. */
function reclaim(borrowed, group, fill) {
  const cluster = new SharedCluster(nodesOf(nodes, 8), tenants({ a: 32, b: 8 * nodes - borrowed }));
  for (const i of range(nodes)) {
    fill(cluster, i);
    cluster.wait(minute);
  }
  cluster.gang("owner", "a", [group], { priority: 1 });
  cluster.wait(hour);
  return [cluster.running("owner"), cluster.evicted.map((id) => id.replace(/\d+/, "")).sort()];
}

/** Both greedy orders stop at 4 GPUs: after the two cheapest jobs, or after the largest. */
function largeAndSmall(cluster, i) {
  cluster.tasks(`large${i}`, "b", 1, 4, { priority: 1 });
  cluster.tasks(`small${i}`, "b", 2, 2);
}

test("a queue that borrows 4 GPUs loses a task of 2 and then one of 4", slow, () => {
  expect(reclaim(4, [1, 6], largeAndSmall)).toEqual([1, ["large", "small"]]);
});

test("the same holds on the last node of a gang", slow, () => {
  expect(reclaim(10, [2, 6], largeAndSmall)).toEqual([2, ["large", "large", "small", "small"]]);
});

test("a queue that borrows too little for any order loses nothing", slow, () => {
  expect(reclaim(2, [1, 6], largeAndSmall)).toEqual([0, []]);
});

test("a gang goes before a task if the queue keeps a surplus member", slow, () => {
  const fill = (cluster, i) => {
    if (i === 0) cluster.gang("elastic", "b", [[1, 2]], { extra: 1, priority: 5 });
    else cluster.tasks(`urgent${i}`, "b", 1, 4, { priority: 5 });
    cluster.gang(`gang${i}`, "b", [[1, 2]]);
    cluster.tasks(`task${i}`, "b", 1, 2);
  };
  expect(reclaim(4, [1, 4], fill)).toEqual([1, ["gang", "task"]]);
});

/** The cheapest victims for an owner's first member are 6 GPUs of `b`. The second needs one more. */
function reclaimFromThree(borrowed, count = nodes) {
  const cluster = new SharedCluster(
    nodesOf(count, 8),
    tenants({ a: 12, b: 8 * count - 14 - borrowed, c: 3, d: 3 }),
  );
  for (const queue of ["c", "d"]) {
    cluster.tasks(`tiny-${queue}`, "b", 1, 1);
    cluster.tasks(`wide-${queue}`, queue, 1, 5);
    cluster.tasks(`urgent-${queue}`, queue, 1, 2, { priority: 5 });
  }
  cluster.wait(hour);
  for (const i of range(count - 2)) {
    cluster.tasks(`large${i}`, "b", 1, 4);
    cluster.tasks(`small${i}`, "b", 2, 2);
  }
  cluster.gang("owner", "a", [[2, 6]]);
  cluster.wait(minute);
  expect(cluster.running("owner")).toBe(2);
  return cluster;
}

test.each([nodes, 180])(
  "such victims for one member do not take away those of the next, on %i nodes",
  slow,
  (count) => {
    const cluster = reclaimFromThree(3, count);
    cluster.wait(hour);
    expect(cluster.evicted.sort()).toEqual(["tiny-c", "tiny-d", "wide-c", "wide-d"]);
  },
);

test("a queue that such victims take below its guarantee reclaims it from a borrower", () => {
  const cluster = reclaimFromThree(4);
  expect(cluster.evicted.sort()).toEqual(["large27", "small27", "tiny-d", "wide-d"]);
  cluster.wait(hour);
  expect(cluster.evicted.slice(4)).toEqual(["wide-c"]);
  expect(cluster.running("small27")).toBe(2);
});

test("a cheap task does not hide the only gang that would do", () => {
  const fill = (cluster, i) => {
    if (i === 0) cluster.gang("gang", "b", [[2, 8]]);
    if (i > 1) cluster.tasks(`task${i}`, "b", 1, 8);
  };
  expect(reclaim(8, [2, 8], fill)).toEqual([2, ["gang", "gang"]]);
});

test("nor a gang that would do together with one task", () => {
  const fill = (cluster, i) => {
    if (i === 0) cluster.gang("gang", "b", [[3, 8]]);
    if (i > 2) cluster.tasks(`task${i}`, "b", 1, 8);
  };
  expect(reclaim(16, [4, 8], fill)).toEqual([4, ["gang", "gang", "gang", "task"]]);
});

test("a large victim that is chosen first can be judged last", () => {
  const fill = (cluster, i) => {
    if (i === nodes - 1) cluster.tasks("large", "b", 1, 8);
    else cluster.tasks(`small${i}`, "b", 2, 4, { priority: 1 });
  };
  expect(reclaim(9, [2, 8], fill)).toEqual([2, ["large", "small", "small"]]);
});

test("larger gangs that free no node do not hide the right one", () => {
  const cluster = new SharedCluster(nodesOf(64, 8), tenants({ a: 16, b: 8 * 63 }));
  cluster.gang("gang", "b", [[2, 8]], { on: [1, 2] });
  cluster.wait(60 * minute);
  for (const i of range(16))
    cluster.gang(`thin${i}`, "b", [[4, 4]], { on: range(4).map((k) => 3 + 4 * (i >> 1) + k) });
  cluster.tasks("task", "b", 30, 8);
  cluster.gang("owner", "a", [[2, 8]]);
  cluster.wait(minute);
  expect([cluster.running("owner"), cluster.evicted]).toEqual([2, ["gang", "gang"]]);
});

test("a pod finds the only two tasks on a node that free enough of two resources", slow, () => {
  const cluster = new SharedCluster(nodesOf(20, { gpu: 8, vcore: 39 }), tenants({ a: 8, b: 158 }));
  const on = range(20).map((i) => i + 1);
  for (const [i, vcore] of [11, 11, 5, 10, 2].entries()) {
    cluster.tasks(`t${i}`, "b", 20, { gpu: vcore === 5 ? 4 : 1, vcore }, { on });
    cluster.wait(20 * minute);
  }
  cluster.tasks("owner", "a", 1, { gpu: 2, vcore: 22 });
  cluster.wait(minute);
  expect([cluster.running("owner"), cluster.evicted.sort()]).toEqual([1, ["t0", "t1"]]);
});

/** Three queues fill 20 nodes, and each borrows just enough to lose its jobs on the first few. */
function tightCluster(seed) {
  const { int, pick, oneIn } = dice(seed);
  const free = range(20).map(() => 8);
  const jobs = [];
  for (let node = 0; node >= 0; node = free.findIndex((gpus) => gpus > 0)) {
    const size = Math.min(free[node], pick(1, 2, 4, 4, 8));
    const on = free[node + 1] >= size && oneIn(3) ? [node, node + 1] : [node];
    for (const each of on) free[each] -= size;
    jobs.push({ id: `j${jobs.length}`, queue: pick("b", "c", "d"), size, on });
  }
  const count = int(2, 4);
  const sizesIn = (queue, some) =>
    some.filter((job) => job.queue === queue).map(({ size, on }) => size * on.length);
  const sum = (sizes) => sizes.reduce((total, size) => total + size, 0);
  const lostBeforeLast = (queue, some) =>
    sum(sizesIn(queue, some)) - Math.max(0, ...sizesIn(queue, some));
  const witness = jobs.filter(({ on }) => on[0] < count);
  const guarantees = ["b", "c", "d"].map((queue) => [
    queue,
    sum(sizesIn(queue, jobs)) - lostBeforeLast(queue, witness) - 1,
  ]);
  const cluster = new SharedCluster(
    nodesOf(20, 8),
    tenants({ a: 8 * count, ...Object.fromEntries(guarantees) }),
  );
  for (const { id, queue, size, on } of jobs)
    cluster.gang(id, queue, [[on.length, size]], { on: on.map((node) => node + 1), retry: false });
  cluster.gang("owner", "a", [[count, 8]]);
  cluster.wait(minute);
  const victims = jobs.filter(({ id }) => cluster.evicted.includes(id));
  const isLegal = guarantees.every(
    ([queue]) => lostBeforeLast(queue, victims) <= lostBeforeLast(queue, witness),
  );
  return { isLegal, hasStarted: cluster.running("owner") === count };
}

test("in tight clusters, all victims are legal and few owners miss theirs", costly, () => {
  const outcomes = range(100).map(tightCluster);
  expect(outcomes.filter(({ isLegal }) => !isLegal)).toEqual([]);
  expect(outcomes.filter(({ hasStarted }) => !hasStarted).length).toBeLessThanOrEqual(2);
});

test("a failed search does not sum the surplus members again for each candidate", slow, () => {
  const listSurplus = vi.spyOn(GangLosses.prototype, "listSurplus");
  onTestFinished(() => listSurplus.mockRestore());
  const fill = (cluster, i) => {
    cluster.gang(`elastic${i}`, "b", [[1, 2]], { extra: 1, priority: 5 });
    for (const id of ["x", "y"]) cluster.gang(`${id}${i}`, "b", [[1, 2]]);
  };
  expect(reclaim(2 * nodes + 2, [1, 4], fill)).toEqual([0, []]);
  const sums = listSurplus.mock.calls.length / nodes;
  expect(sums).toBeGreaterThan(0);
  expect(sums).toBeLessThan(10);
});
