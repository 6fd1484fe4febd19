import { expect, test } from "vitest";
import { addNodes } from "../../src/sim/resize-cluster.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { aJob, aWorkload, promptly } from "./run/a-workload.js";

/** Four jobs that each want both GPUs of the only node that has some. */
const workload = aWorkload(
  ["a", "b", "c", "d"].map((id) => aJob(id, { size: { gpu: 2 } })),
  {
    nodes: [
      { id: "cpu", capacity: { vcore: 8000 } },
      { id: "gpu", capacity: { gpu: 2 } },
    ],
  },
);

test("more nodes are like the largest one, and jobs start on them", () => {
  const grown = addNodes(workload, 2);
  expect(grown.nodes.map(({ id, capacity }) => [id, capacity])).toEqual([
    ["cpu", { vcore: 8000 }],
    ["gpu", { gpu: 2 }],
    ["gpu-new-1", { gpu: 2 }],
    ["gpu-new-2", { gpu: 2 }],
  ]);
  const startedAtOnce = (jobs: readonly { readonly startedAt: number | null }[]) =>
    jobs.filter(({ startedAt }) => startedAt === 0).length;
  expect(startedAtOnce(simulate(workload, promptly).jobs)).toBe(1);
  expect(startedAtOnce(simulate(grown, promptly).jobs)).toBe(3);
});
