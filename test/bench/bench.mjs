// `npm run bench`: measures one build, or two side by side. See `npm run bench -- --help`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { Argument, InvalidArgumentError, Option, program } from "commander";
import { cases, defaultCases } from "./cases.mjs";
import { distOf, ownDist } from "./dist-of.mjs";
import { defaultModes, modes } from "./full-cluster/workload.mjs";
import { positiveInteger } from "./positive-integer.mjs";

const child = fileURLToPath(new URL("run-case.mjs", import.meta.url));
const listOf = (parse) => (list) => list.split(",").map(parse);

const options = program
  .name("npm run bench --")
  .description(`Measures CPU time. Default cases: ${defaultCases.join(", ")}.`)
  .addArgument(new Argument("[cases...]", "what to measure").choices(Object.keys(cases)))
  .option("--dist <dir>", "the build to measure: a checkout or its dist (default: this one)", build)
  .option("--against <dir>", "another build, measured in turn with the first", build)
  .option("--together", "with --against: run both builds at the same time, and not in turn")
  .option("--cpu <seconds>", "stop each part of a case after this CPU time", positiveInteger, 12)
  .option("--runs <count>", "repeat each part; the median counts", positiveInteger, 1)
  .optionsGroup("The case full:")
  .option("--max-attempts <count>", "the work budget of a call", positiveInteger)
  .option("--flavors", "make each of the four GPU models a flavor")
  .option("--modes <list>", "features, separated by commas", listOf(mode), defaultModes)
  .option(
    "--nodes <list>",
    "cluster sizes, also of placements and headline (default: 500,5000; headline adds 2000)",
    listOf(positiveInteger),
  )
  .option("--jobs-per-node <count>", "run until so many have finished", positiveInteger, 2)
  .option("--seed <list>", "varies the jobs; each seed is a run", listOf(positiveInteger), [1])
  .optionsGroup("The case log:")
  .option("--log <file>", "an SWF log, gzipped or not; makes log the default case", existingFile)
  .option("--jobs <count>", "replay only the first jobs", positiveInteger, 4000)
  .addOption(
    new Option("--gate <gate>", "the start gate (default: both)").choices(["fit", "quota"]),
  )
  .parse()
  .opts();

function build(folder) {
  try {
    return distOf(folder);
  } catch (error) {
    throw new InvalidArgumentError(`${error.message}.`);
  }
}

function mode(name) {
  if (Object.hasOwn(modes, name)) return name;
  throw new InvalidArgumentError(`Allowed modes are ${Object.keys(modes).join(", ")}.`);
}

function existingFile(file) {
  if (existsSync(file)) return file;
  throw new InvalidArgumentError("There is no such file.");
}

/** The figures of one part in a fresh process. A failure gives none, and sets the exit code. */
async function measure(part, dist) {
  const task = JSON.stringify({ cpuSeconds: options.cpu, ...part });
  const run = spawn(process.execPath, [child, task, "--dist", dist], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [stdout, [status]] = await Promise.all([text(run.stdout), once(run, "close")]);
  if (status === 0) return JSON.parse(stdout);
  console.log(`  failed on ${dist}`);
  process.exitCode = 1;
  return [];
}

/** The builds take turns or run together, so that a change in the machine's load affects both. */
async function compare(part, builds) {
  const measureOn = (dist) => measure(part, dist);
  const runs = await Array.fromAsync({ length: options.runs }, () =>
    options.together ? Promise.all(builds.map(measureOn)) : Array.fromAsync(builds, measureOn),
  );
  const figuresOf = builds.map((_, i) => runs.flatMap((run) => run[i]));
  const stops = builds.map(() => undefined);
  for (const name of new Set(figuresOf.flat().map((figure) => figure.name))) {
    const row = figuresOf.map((all) => median(all.filter((figure) => figure.name === name)));
    for (const [i, figure] of row.entries()) stops[i] ??= figure?.stopped;
    printRow(`  ${name}`, [
      ...row.map(renderFigure),
      ...(row.length > 1 ? [renderRatio(...row)] : []),
    ]);
  }
  for (const [i, stopped] of stops.entries()) {
    if (stopped)
      console.log(`  * ${columns[i]}: stopped at ${options.cpu} s of CPU, after ${stopped}`);
  }
}

function median(figures) {
  return figures.sort((a, b) => a.value - b.value)[figures.length >> 1];
}

function renderFigure(figure) {
  // A run that stopped before its first job has no value.
  if (typeof figure?.value !== "number") return "-";
  const { value, unit, stopped } = figure;
  const digits = value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 };
  return `${stopped ? "*" : ""}${value.toLocaleString("en", digits)} ${unit.padEnd(3)}`;
}

/** Figures of a stopped run cover different work, so their ratio is marked too. */
function renderRatio(figure, other) {
  if (typeof figure?.value !== "number" || !other?.value) return "-";
  const ratio = figure.value / other.value;
  return `${figure.stopped || other.stopped ? "*" : ""}${ratio.toFixed(ratio < 0.1 ? 3 : 2)}`;
}

function printRow(title, cells) {
  console.log([title.padEnd(44), ...cells.map((cell) => cell.padStart(14))].join("").trimEnd());
}

const builds = [options.dist ?? ownDist, ...(options.against ? [options.against] : [])];
const columns = ["measured", "against"];
const implied = options.log === undefined ? defaultCases : ["log"];
console.log(
  `${cpus()[0]?.model ?? "unknown processor"}, ${cpus().length} cores, ` +
    `${Math.round(totalmem() / 2 ** 30)} GiB, Node ${process.version}`,
);
for (const [i, dist] of builds.entries()) console.log(`${columns[i]}: ${dist}`);
for (const name of program.args.length > 0 ? program.args : implied) {
  console.log();
  printRow(name, options.against ? [...columns, "ratio"] : []);
  for (const part of options.seed.flatMap((seed) => cases[name]({ ...options, seed }))) {
    console.log(part.title);
    await compare(part, builds);
  }
}
console.log(`\n${Math.round(performance.now() / 1000)} s in all`);
