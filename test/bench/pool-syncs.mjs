// A pool's jobs per second on SQLite, as a ratio to another build: node test/bench/pool-syncs.mjs DIST
// The store is in TMPDIR. README.md shows how to imitate a slower disk.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ofBuild } from "./built.mjs";
import { distOf, ownDist } from "./dist-of.mjs";

const [other] = process.argv.slice(2);
if (other === undefined) throw new Error("name the dist folder of the build to compare with");
const each = { slot: 1 };
const median = (values) => values.sort((a, b) => a - b)[Math.floor(values.length / 2)];

async function inTurn(pool, jobs) {
  for (let i = 0; i < jobs; i++) await (await pool.submit({ each })).ended;
}

async function together(pool, jobs) {
  await Promise.all(Array.from({ length: jobs }, () => pool.submit({ each, data: 20 })));
  await pool.idle();
}

async function jobsPerSecond(dist, run, jobs, slot) {
  const { openPool } = await ofBuild(dist, "host/index.js");
  const { sqliteStore } = await ofBuild(dist, "sqlite/index.js");
  const folder = mkdtempSync(join(tmpdir(), "ganger-"));
  const pool = await openPool({
    machines: [{ name: "m", capacity: { slot } }],
    start: async ({ data }) => data && sleep(data),
    store: sqliteStore(join(folder, "pool.db")),
  });
  const from = performance.now();
  await run(pool, jobs);
  const rate = (1000 * jobs) / (performance.now() - from);
  await pool.close();
  rmSync(folder, { recursive: true });
  return rate;
}

for (const [name, ...load] of [
  ["50 empty jobs in turn", inTurn, 50, 1],
  ["200 jobs of 20 ms on 50 slots", together, 200, 50],
]) {
  const rounds = [];
  // The builds take turns, and the first round warms up.
  for (let round = 0; round < 6; round++) {
    const ours = await jobsPerSecond(ownDist, ...load);
    const theirs = await jobsPerSecond(distOf(other), ...load);
    if (round > 0) rounds.push({ ours, ratio: ours / theirs });
  }
  const ratios = rounds.map(({ ratio }) => ratio);
  const range = `${Math.min(...ratios).toFixed(1)} to ${Math.max(...ratios).toFixed(1)}`;
  const rate = Math.round(median(rounds.map(({ ours }) => ours)));
  console.log(`${name}: ${rate} jobs/s, ${median(ratios).toFixed(1)} times the other's (${range})`);
}
