// The CPU time per job of a sweep of 1,000 runs in a pool, with whole GPUs and with parts of one.
// Usage: node test/bench/gpu-parts.mjs [--dist DIR] [--machines N] [--rounds N] [GPUS...]

import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { ManualClock } from "../../dist/testing/index.js";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    dist: { type: "string", default: "dist" },
    machines: { type: "string", default: "4" },
    rounds: { type: "string", default: "7" },
  },
});
const { openPool } = await import(pathToFileURL(resolve(values.dist, "host/index.js")).href);
const runs = 1000;
const machines = Array.from({ length: Number(values.machines) }, (_, i) => ({
  name: `m${i}`,
  capacity: { gpu: 8, vcore: 64 },
}));

async function msPerJob(gpu) {
  const clock = new ManualClock();
  const start = ({ data }) => new Promise((end) => clock.after(data, end));
  const before = process.cpuUsage();
  const pool = await openPool({ clock, machines, start });
  for (let i = 0; i < runs; i++)
    await pool.submit({ each: { gpu, vcore: 1 }, data: 300_000 + ((i * 7919) % 600_000) });
  await clock.runTo(30 * 86_400_000);
  if (pool.jobs.some(({ state }) => state !== "succeeded"))
    throw new Error("a run did not succeed");
  await pool.close();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / runs;
}

const sizes = positionals.length > 0 ? positionals.map(Number) : [1, 0.25];
const times = sizes.map(() => []);
for (let round = 0; round < Number(values.rounds); round++)
  for (const [i, gpu] of sizes.entries()) times[i].push(await msPerJob(gpu));
for (const [i, gpu] of sizes.entries()) {
  const median = times[i].toSorted((a, b) => a - b)[times[i].length >> 1];
  console.log(
    `gpu: ${gpu}  ${median.toFixed(3)} ms per job (first round: ${times[i][0].toFixed(3)})`,
  );
}
