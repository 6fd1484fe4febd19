import { expect, test } from "vitest";
import { readScenario, simulate } from "../../../src/sim/index.js";

// A job is `[queue, GPUs, cores, members]`. The first of each queue fits its guarantee.
test.each([
  [
    "for cores",
    2,
    16,
    { gpu: 8 },
    [
      ["a", 2, 10, 2],
      ["a", 6, 1, 2],
      ["b", 3, 9, 2],
      ["b", 5, 7, 2],
    ],
  ],
  [
    "by packing",
    4,
    64,
    { gpu: 16, vcore: 128 },
    [
      ["a", 7, 28, 2],
      ["a", 1, 4, 18],
      ["b", 5, 20, 3],
      ["b", 1, 4, 17],
    ],
  ],
])("B-59 gangs that conflict %s all finish", (_, count, vcore, guaranteed, jobs) => {
  const queues = ["a", "b"].map((name) => ({ name, submitacl: "*", resources: { guaranteed } }));
  const scenario = readScenario({
    queues: { partitions: [{ queues }] },
    nodes: [{ name: "n", count, capacity: { gpu: 8, vcore } }],
    applications: jobs.map(([queue, gpu, vcore, members], i) => ({
      name: `j${i}`,
      queue: `root.${queue}`,
      members,
      at: `${i}s`,
      runTime: "5h",
      size: { gpu, vcore },
    })),
  });
  const { jobs: outcomes } = simulate(scenario);
  expect(outcomes.map(({ outcome }) => outcome)).toEqual(["done", "done", "done", "done"]);
  // Two evictions in the chain, and for a further job one more after the winner has finished.
  expect(Math.max(...outcomes.map(({ attempts }) => attempts))).toBeLessThanOrEqual(4);
});
