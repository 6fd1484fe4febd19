import { expect, test } from "vitest";
import { Cluster, day, minute, nodesOf, selecting } from "../support/cluster.js";

test.each([false, true])(
  "B-22 one of two holders that both fit starts (swapped: %s)",
  (isSwapped) => {
    const nodes = ["r0", "r1", "r0", "r1"].flatMap((rack) => nodesOf(1, 8, { rack }));
    const cluster = new Cluster(nodes, { a: {}, b: {}, c: {} }, { constraints: true });
    const run = (id, queue, gpus, ...on) =>
      cluster.tasks(id, queue, on.length, gpus, { on, user: id });
    run("x", "c", 2, 1, 1);
    run("s0", "b", 3, 1);
    run("s1", "c", 3, 2, 2);
    cluster.wait(minute / 2);
    run("y", "a", 3, 3);
    cluster.wait(minute / 2);
    run("s2", "b", 4, 3, 4);
    const gangs = [
      ["selects", "c", [[3, 2, selecting({ rack: "r0" })]], { runs: 10 * minute }],
      ["racked", "b", [[2, 4]], { runs: 10 * minute, spec: { topology: { required: "rack" } } }],
    ];
    for (const gang of isSwapped ? gangs.reverse() : gangs) {
      cluster.gang(...gang);
      cluster.wait(minute);
    }
    cluster.wait(45 * minute);
    cluster.end("x");
    cluster.wait(3 * minute);
    cluster.end("y");
    cluster.wait(day);
    expect(Math.max(...gangs.map(([id]) => cluster.waitOf(id)))).toBeLessThanOrEqual(60 * minute);
  },
);

test("a quiet cluster wakes when a single holder begins to starve, and a gang can then start", () => {
  const cluster = new Cluster(nodesOf(1, 8), { a: {}, b: {} });
  const windows = [{ startAt: day + 10 * minute, endAt: day + 11 * minute, queues: ["root.b"] }];
  const node = { nodeID: "n2", schedulableResource: { gpu: 8 }, windows };
  cluster.send([{ kind: "node", action: "CREATE", ...node }]);
  cluster.tasks("first", "b", 3, 4);
  cluster.wait(17 * minute);
  cluster.tasks("single", "a", 1, 1);
  cluster.wait(8 * minute);
  cluster.gang("gang", "b", [[2, 2]]);
  cluster.wait(day);
  expect(cluster.waitOf("gang")).toBe(2 * minute);
});
