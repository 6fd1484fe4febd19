import { expect, test } from "vitest";
import { withTopologyLevels } from "../../src/sim/domains.js";
import { addNodes } from "../../src/sim/edits/resize-cluster.js";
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

test("added nodes fill new racks of the existing size", () => {
  const nodes = ["a", "a", "b", "b"].map((rack, i) => ({
    id: `n${i}`,
    capacity: { gpu: 8 },
    attributes: { zone: "z", rack },
  }));
  const config = withTopologyLevels(aWorkload([]).config, ["zone", "rack"]);
  const added = addNodes({ ...aWorkload([]), nodes, config }, 3).nodes.slice(4);
  expect(added).toMatchObject(
    [1, 1, 2].map((n) => ({ attributes: { zone: "z", rack: `new-rack-${n}` } })),
  );
});

test("a node added to a Slurm partition is modelled on that partition", () => {
  const gpu = { id: "g", capacity: { gpu: 8 }, attributes: { "slurm-partition/gpu": "true" } };
  const cpu = { id: "c", capacity: { memory: 4 }, attributes: { "slurm-partition/cpu": "true" } };
  const { nodes } = addNodes({ ...aWorkload([]), nodes: [gpu, cpu] }, [
    { ...cpu, capacity: { vcore: 2 } },
  ]);
  expect(nodes[2]?.capacity).toEqual({ vcore: 2, memory: 4 });
  expect(nodes[2]?.attributes).not.toHaveProperty("slurm-partition/gpu");
});
