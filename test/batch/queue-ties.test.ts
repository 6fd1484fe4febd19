import { describe, expect, test } from "vitest";
import { hour, minute, nodesOf } from "./support/cluster.js";
import { SharedCluster } from "./support/shared-cluster.js";

/** One node is busy for an hour. Meanwhile a job arrives in each queue, a minute after the last. */
function waitsIn(queues, paths, { sizes = [8, 8, 8], restarts = false } = {}) {
  const cluster = new SharedCluster(nodesOf(1, 8), { ops: {}, ...queues });
  cluster.tasks("first", "ops", 1, 8, { runs: hour });
  paths.forEach((path, i) => {
    cluster.wait(minute);
    cluster.tasks(`j${i}`, path, 1, sizes[i], { runs: hour });
  });
  if (restarts) cluster.restart();
  cluster.wait(5 * hour);
  return paths.map((_, i) => cluster.waitOf(`j${i}`) / minute);
}

describe("Q-141 the oldest waiting job breaks a tie between queues", () => {
  const flat = { a: {}, b: {}, c: {} };
  const inOrder = [59, 118, 177];

  test.each(["abc", "cba", "bca"])("whatever their names: %s", (names) => {
    expect(waitsIn(flat, [...names])).toEqual(inOrder);
  });

  test("although a later queue has more pending", () => {
    expect(waitsIn(flat, [..."cba"], { sizes: [6, 7, 8] })).toEqual(inOrder);
  });

  test("between parents, and after a restart", () => {
    const nested = { a: { queues: { x: {} } }, b: { queues: { x: {}, y: {} } } };
    expect(waitsIn(nested, ["b.y", "a.x", "b.x"], { restarts: true })).toEqual(inOrder);
  });
});
