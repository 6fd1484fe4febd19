// Checks that the intervals of `ganger compare` hold on a slightly different log. It compares as-is
// with add-nodes=2 on 20 copies of the Philly sample, each submission delayed by 0 to 60 s, and
// counts the 95 % intervals that contain the mean over all copies. It runs 400 simulations.
//
//   npm run build && node test/bench/interval-coverage.mjs
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dist, ofBuild } from "./built.mjs";

const { Random } = await ofBuild(dist, "sim/random.js");
const [copies, required] = [20, 17];
const log = readFileSync(join(dist, "sim/data/philly-2017-11-30.csv"), "utf8");
const [header, ...rows] = log.trim().split("\n");
const folder = mkdtempSync(join(tmpdir(), "ganger-coverage-"));

function compareCopy(copy) {
  const random = new Random(copy);
  const shifted = rows
    .map((row) => row.replace(/^\d+/, (at) => Number(at) + random.within({ min: 0, max: 60 })))
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  const file = join(folder, "philly.csv");
  writeFileSync(file, [header, ...shifted].join("\n"));
  const args = ["compare", "as-is", "add-nodes=2", "--workload", file, "--threads=1", "--json"];
  const printed = execFileSync(process.execPath, [join(dist, "cli/main.js"), ...args]);
  const { winner, settings } = JSON.parse(printed);
  const { figures, sizes } = settings[1];
  const changes = [
    { name: "all jobs", ...figures.wait.difference },
    ...sizes.map(({ name, wait }) => ({ name, ...wait.mean.difference })),
  ];
  const intervals = changes.map(({ mean, margin }) => `${minutes(mean)} ± ${minutes(margin)}`);
  console.log(`copy ${copy}: ${intervals.join(", ")} min; winner ${winner ?? "none"}`);
  return { winner, changes };
}

function minutes(ms) {
  return (ms / 60_000).toFixed(0);
}

const results = Array.from({ length: copies }, (_, i) => compareCopy(i + 1));
rmSync(folder, { recursive: true });
for (const [index, { name }] of results[0].changes.entries()) {
  const intervals = results.map(({ changes }) => changes[index]);
  const overall = intervals.reduce((sum, { mean }) => sum + mean, 0) / copies;
  const covering = intervals.filter(({ mean, margin }) => Math.abs(mean - overall) <= margin);
  console.log(`${name}: ${covering.length} of ${copies} intervals contain ${minutes(overall)} min`);
  if (covering.length < required) process.exitCode = 1;
}
const winners = new Set(results.flatMap(({ winner }) => winner ?? []));
console.log(`winners: ${[...winners].join(", ") || "none"}`);
if (winners.size > 1) process.exitCode = 1;
