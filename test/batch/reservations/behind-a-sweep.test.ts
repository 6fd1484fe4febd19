import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { Cluster, guaranteed, hour, nodesOf, range } from "../support/cluster.js";

// Team a fills the CPU nodes for 14 days, and then wants two GPU nodes. Teams b and c always want GPUs.
test.each([
  ["in the same leaf", {}, 300, 350],
  ["in a leaf of its own", { queues: { cpu: {}, gpu: {} } }, 24, 36],
  ["beside a GPU guarantee", guaranteed(16), 0, 12],
])("B-28 the wait of a gang whose team has a sweep %s", slow, (_, a, least, most) => {
  const nodes = [...nodesOf(4, { gpu: 8, vcore: 16_000 }), ...nodesOf(4, { vcore: 128_000 })];
  const cluster = new Cluster(nodes, { a, b: {}, c: {} });
  const timed = (hours) => ({ runs: hours * hour, limit: hours * hour });
  const addRival = (i) =>
    cluster.tasks(
      `rival${i}`,
      "bc"[i % 2],
      1,
      { gpu: 8, vcore: 2000 },
      timed(Math.min(8, 2 * i + 2)),
    );
  for (const i of range(112))
    cluster.tasks(`run${i}`, a.queues ? "a.cpu" : "a", 1, { vcore: 128_000 }, timed(12));
  range(10).forEach(addRival);
  cluster.wait(hour);
  cluster.gang("gang", a.queues ? "a.gpu" : "a", [[2, { gpu: 8, vcore: 8000 }]], timed(2));
  for (const i of range(most / 2)) {
    addRival(10 + i);
    cluster.wait(2 * hour);
  }
  expect(cluster.waitOf("gang")).toBeGreaterThanOrEqual(least * hour);
  expect(cluster.waitOf("gang")).toBeLessThanOrEqual(most * hour);
});

test("a guarantee of only GPUs reclaims cores from a sweep without GPUs", () => {
  const cluster = new Cluster(nodesOf(1, { gpu: 8, vcore: 16_000 }), { a: guaranteed(8), b: {} });
  cluster.tasks("sweep", "b", 2, { vcore: 8000 });
  cluster.tasks("train", "a", 1, { gpu: 8, vcore: 8000 });
  cluster.wait(hour);
  expect([cluster.running("train"), cluster.evicted]).toEqual([1, ["sweep"]]);
});
