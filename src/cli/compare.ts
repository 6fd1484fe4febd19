import { availableParallelism } from "node:os";
import { compareRuns } from "../report/comparison/compare-runs.js";
import { comparisonData } from "../report/comparison/comparison-data.js";
import { renderComparison } from "../report/comparison/render-comparison.js";
import type { RunResult } from "../report/result.js";
import { levelsIn } from "../report/topology.js";
import type { CompareArguments, Runs } from "./compare/arguments.js";
import { checkFiles } from "./compare/check-files.js";
import { executeAll, openThreads, RunError } from "./compare/execute-all.js";
import type { RunOutcome } from "./compare/execute-run.js";
import { jobRowTitles } from "./compare/job-rows.js";
import { missingRuns } from "./compare/missing-runs.js";
import { warnOfPerturbation } from "./compare/perturbation-warnings.js";
import { readResults } from "./compare/result-file.js";
import { RunsBar } from "./compare/runs-bar.js";
import { exitCodes, type Io, printError, warn } from "./io.js";
import { sourcesOf } from "./load-run.js";
import { OutputError, type OutputFile, openOutput } from "./output-file.js";

/** Runs `compare` and returns the exit code. */
export async function runComparison({ source, json }: CompareArguments, io: Io): Promise<number> {
  if ("from" in source) {
    const read = readResults(source.from);
    return read.ok ? printComparison(read.results, json, io) : printError(io, read.message);
  }
  const refused = checkFiles(source, io);
  if (refused !== undefined) return refused;
  try {
    const file = openRows(source);
    const outcomes = await runSettings(source, io);
    file?.write(jobRowTitles);
    for (const { jobs } of outcomes) file?.write(jobs);
    file?.close();
    return printComparison(
      outcomes.map(({ result }) => result),
      json,
      io,
    );
  } catch (error) {
    if (error instanceof RunError) {
      printError(io, error.message);
      return exitCodes.incomplete;
    }
    if (!(error instanceof OutputError)) throw error;
    return printError(io, error.message);
  }
}

/** Opens the `--csv` file, if any. */
function openRows({ workload, settings, csv, force }: Runs): OutputFile | undefined {
  if (csv === undefined) return undefined;
  const sources = settings.flatMap((own) => sourcesOf({ workload, settings: own }));
  return openOutput({ option: "csv", path: csv, kind: "csv", force }, sources);
}

/** Runs every setting with every seed, in seed order. */
async function runSettings(runs: Runs, io: Io): Promise<readonly RunOutcome[]> {
  const { workload, settings, seeds, threads, csv, exact } = runs;
  const wantsJobs = csv !== undefined;
  const levels = levelsIn(settings.map(({ topology }) => topology));
  const orders = Array.from({ length: seeds }, (_, index) => index + 1).flatMap((seed) =>
    settings.map((own) => ({ workload, settings: own, seed, wantsJobs, exact, levels })),
  );
  const wanted = Math.min(orders.length, threads ?? availableParallelism());
  const pool = wanted === 1 ? undefined : await openThreads(wanted);
  if (pool === undefined && wanted > 1) {
    io.stderr.write("ganger: running sequentially; for parallel runs, npm install tinypool@2\n");
  }
  const bar = new RunsBar(io, orders.length);
  try {
    return await executeAll(orders, pool, (done) => bar.show(done));
  } finally {
    bar.clear();
  }
}

function printComparison(results: readonly RunResult[], json: boolean, io: Io): number {
  const comparison = compareRuns(results);
  const missing = missingRuns(results);
  for (const line of missing) io.stderr.write(`ganger: ${line}\n`);
  if (comparison.seeds.length === 0) {
    return printError(io, "no seed was run with every setting, so nothing can be compared");
  }
  warn(io, warnOfPerturbation(results, comparison.seeds));
  io.stdout.write(
    json
      ? `${JSON.stringify(comparisonData(comparison), null, 2)}\n`
      : renderComparison(comparison),
  );
  return missing.length === 0 ? exitCodes.ok : exitCodes.incomplete;
}
