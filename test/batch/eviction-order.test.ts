// Victims that are legal in only one order, on more nodes than the exhaustive search covers.
import { expect, onTestFinished, test, vi } from "vitest";
import { GangLosses } from "../../src/core/flow/preemption/units/gang-losses.js";
import { hour, minute, nodesOf, range } from "./cluster.js";
import { SharedCluster, tenants } from "./shared-cluster.js";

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

test("a queue that borrows 4 GPUs loses a task of 2 and then one of 4", () => {
  expect(reclaim(4, [1, 6], largeAndSmall)).toEqual([1, ["large", "small"]]);
});

test("the same holds on the last node of a gang", () => {
  expect(reclaim(10, [2, 6], largeAndSmall)).toEqual([2, ["large", "large", "small", "small"]]);
});

test("a queue that borrows too little for any order loses nothing", () => {
  expect(reclaim(2, [1, 6], largeAndSmall)).toEqual([0, []]);
});

test("a gang goes before a task if the queue keeps a surplus member", () => {
  const fill = (cluster, i) => {
    if (i === 0) cluster.gang("elastic", "b", [[1, 2]], { extra: 1, priority: 5 });
    else cluster.tasks(`urgent${i}`, "b", 1, 4, { priority: 5 });
    cluster.gang(`gang${i}`, "b", [[1, 2]]);
    cluster.tasks(`task${i}`, "b", 1, 2);
  };
  expect(reclaim(4, [1, 4], fill)).toEqual([1, ["gang", "task"]]);
});

test("such victims for one member do not take away those of the next", () => {
  const cluster = new SharedCluster(
    nodesOf(nodes, 8),
    tenants({ a: 12, b: 8 * nodes - 18, c: 3, d: 3 }),
  );
  for (const queue of ["c", "d"]) {
    cluster.tasks(`tiny-${queue}`, "b", 1, 1);
    cluster.tasks(`wide-${queue}`, queue, 1, 5);
    cluster.tasks(`urgent-${queue}`, queue, 1, 2, { priority: 5 });
  }
  cluster.wait(hour);
  for (const i of range(nodes - 2)) {
    cluster.tasks(`large${i}`, "b", 1, 4);
    cluster.tasks(`small${i}`, "b", 2, 2);
  }
  cluster.gang("owner", "a", [[2, 6]]);
  cluster.wait(hour);
  expect(cluster.evicted.sort()).toEqual(["tiny-c", "tiny-d", "wide-c", "wide-d"]);
  expect(cluster.running("owner")).toBe(2);
});

test("a failed search does not sum the surplus members again for each candidate", () => {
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
