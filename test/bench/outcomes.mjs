// Is this build anywhere worse than another? `npm run bench:outcomes -- --against DIR`.
// Both builds run the benchmarks of this checkout, at the same time and so under the same load.
import { execFile } from "node:child_process";
import { basename, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Option, program } from "commander";
import { distOf, ownDist } from "./dist-of.mjs";
import { compareOutcomes } from "./outcome-table.mjs";
import { positiveInteger } from "./positive-integer.mjs";

const parts = { logs: measureLogs, drill: measureDrill, pool: measurePool };

const options = program
  .name("npm run bench:outcomes --")
  .description("Exits with 1 if an outcome is over 10 % worse, and with 2 after an error.")
  .requiredOption("--against <dir>", "the old build: a built checkout")
  .option("--dist <dir>", "the new build (default: this checkout)")
  .addOption(new Option("--only <parts...>", "run only these").choices(Object.keys(parts)))
  .option("--log <logs...>", 'each with options of bench:quality, as in "FILE --jobs 8000"', [
    "philly",
    "philly --policy quotas=shared",
  ])
  .option("--faults <pattern>", "only the rows of the drill that match")
  .option("--weeks <count>", "healthy weeks of the pool", positiveInteger, 10)
  .exitOverride(({ exitCode }) => process.exit(exitCode && 2))
  .parse()
  .opts();

const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));

/** Runs a program, and returns the lines of JSON that it prints. */
async function linesOf(file, args, settings) {
  const command = ["--max-semi-space-size=64", pathOf(file), ...args];
  const { stdout } = await promisify(execFile)(process.execPath, command, settings);
  return (stdout.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
}

async function measureLogs(dist) {
  const rows = [];
  for (const log of options.log) {
    const [file, ...flags] = log.split(/ +(?=--)/);
    const args = [
      "--json",
      "--dist",
      dist,
      "--log",
      file,
      ...flags.map((it) => it.replace(/ +/, "=")),
    ];
    if (!flags.some((it) => it.startsWith("--policy"))) args.push("--policy=as-is");
    const runs = await linesOf("quality.mjs", args);
    if (runs[0].hasLimits)
      runs.push(...(await linesOf("quality.mjs", [...args, "--no-estimates"])));
    for (const { jobs, policy, hasLimits, figures } of runs) {
      const name = `${basename(file)}, ${jobs} jobs, ${policy}, ${hasLimits ? "limits" : "no limits"}`;
      rows.push({ name, figures });
    }
  }
  return rows;
}

const drillSeeds = (process.env.SEEDS ?? "1").split(",").map(Number);
const drillTotal = "all rows";

async function runDrill(dist, pattern, seeds) {
  const args = ["run", "fault-drill", "-t", pattern];
  const runs = await linesOf("../../node_modules/vitest/vitest.mjs", args, {
    cwd: pathOf("../.."),
    env: {
      ...process.env,
      AGAINST: dirname(dist),
      ALL_FAULTS: "1",
      MEASURE: "1",
      SEEDS: `${seeds}`,
    },
  });
  if (runs.length === 0) throw new Error(`no row of the drill matches ${pattern}`);
  return runs;
}

async function measureDrill(dist) {
  const runs = await runDrill(dist, options.faults ?? ".", drillSeeds);
  // One row is too short for its CPU time to mean much.
  const cpuSeconds = runs.reduce((sum, run) => sum + run.cpuSeconds, 0);
  return [...runs, { name: drillTotal, figures: { "CPU s": cpuSeconds } }];
}

/** One changed decision reorders the rest of a run, so a row can be worse by chance. */
function repeatDrill(dist, names) {
  const seeds = [1, 2, 3, 4, 5].map((i) => Math.max(...drillSeeds) + i);
  const escaped = names.map((name) => name.replace(/[^\w ]/g, "\\$&"));
  return runDrill(dist, `with seed \\d+ > (${escaped.join("|")})$`, seeds);
}

function measurePool(dist) {
  const seeds = Array.from({ length: options.weeks }, (_, i) => `${i + 1}`);
  return linesOf("healthy-week.mjs", [...seeds, "--dist", dist, "--json"]);
}

async function comparePart(part, builds) {
  const [oldRows, newRows] = await Promise.all(builds.map(parts[part]));
  const comparison = compareOutcomes(part, oldRows, newRows);
  const names = comparison.markedRows.filter((name) => name !== drillTotal);
  if (part !== "drill" || names.length === 0) return comparison;
  const repeats = await Promise.all(builds.map((dist) => repeatDrill(dist, names)));
  return compareOutcomes(part, oldRows, newRows, repeats);
}

try {
  const builds = [options.against, options.dist ?? ownDist].map(distOf);
  console.log(`${builds.join(" -> ")}\n`);
  let total = 0;
  for (const part of options.only ?? Object.keys(parts)) {
    const { table, marks } = await comparePart(part, builds);
    console.log(`${table}\n`);
    total += marks;
  }
  console.log(`Outcomes that are over 10 % worse: ${total}`);
  process.exitCode = total > 0 ? 1 : 0;
} catch (error) {
  console.error(error.message);
  process.exitCode = 2;
}
