import { availableParallelism } from "node:os";
import { compareRuns } from "../report/comparison/compare-runs.js";
import { comparisonData } from "../report/comparison/comparison-data.js";
import { renderComparison } from "../report/comparison/render-comparison.js";
import type { RunResult } from "../report/result.js";
import { levelsIn } from "../report/topology.js";
import type { CompareArguments, Runs } from "./compare/arguments.js";
import { checkFiles } from "./compare/check-files.js";
import { jobRowTitles } from "./compare/job-rows.js";
import { missingRuns } from "./compare/missing-runs.js";
import { openThreads, playAll, RunFault } from "./compare/play-all.js";
import type { PlayedRun } from "./compare/play-run.js";
import { readResults } from "./compare/result-file.js";
import { RunsBar } from "./compare/runs-bar.js";
import { complain, exitCodes, type Io } from "./io.js";
import { sourcesOf } from "./load-run.js";
import { OutputFault, type OutputFile, openOutput } from "./output-file.js";

/** Compares settings, prints who wins at what and returns the exit code. */
export async function runComparison({ source, json }: CompareArguments, io: Io): Promise<number> {
  if ("from" in source) {
    const read = readResults(source.from);
    return read.ok ? tell(read.results, json, io) : complain(io, read.message);
  }
  const refused = checkFiles(source, io);
  if (refused !== undefined) return refused;
  try {
    const file = openRows(source);
    const played = await play(source, io);
    file?.write(jobRowTitles);
    for (const { jobs } of played) file?.write(jobs);
    file?.close();
    return tell(
      played.map(({ result }) => result),
      json,
      io,
    );
  } catch (fault) {
    if (fault instanceof RunFault) {
      complain(io, fault.message);
      return exitCodes.incomplete;
    }
    if (!(fault instanceof OutputFault)) throw fault;
    return complain(io, fault.message);
  }
}

/** The file with a line for each job; undefined: nobody wants one. */
function openRows({ workload, settings, csv, force }: Runs): OutputFile | undefined {
  if (csv === undefined) return undefined;
  const sources = settings.flatMap((own) => sourcesOf({ workload, settings: own }));
  return openOutput({ option: "csv", path: csv, kind: "csv", force }, sources);
}

/** One seed after the other, so that little is lost where somebody looks at a part of them. */
async function play(runs: Runs, io: Io): Promise<readonly PlayedRun[]> {
  const { workload, settings, seeds, threads, csv, exact } = runs;
  const wantsJobs = csv !== undefined;
  const levels = levelsIn(settings.map(({ topology }) => topology));
  const orders = Array.from({ length: seeds }, (_, place) => place + 1).flatMap((seed) =>
    settings.map((own) => ({ workload, settings: own, seed, wantsJobs, exact, levels })),
  );
  const wanted = Math.min(orders.length, threads ?? availableParallelism());
  const pool = wanted === 1 ? undefined : await openThreads(wanted);
  if (pool === undefined && wanted > 1) {
    io.stderr.write("ganger: running sequentially; for parallel runs, npm install tinypool@2\n");
  }
  const bar = new RunsBar(io, orders.length);
  try {
    return await playAll(orders, pool, (done) => bar.show(done));
  } finally {
    bar.clear();
  }
}

function tell(results: readonly RunResult[], json: boolean, io: Io): number {
  const comparison = compareRuns(results);
  const missing = missingRuns(results);
  for (const line of missing) io.stderr.write(`ganger: ${line}\n`);
  if (comparison.seeds.length === 0) {
    return complain(io, "no seed was run with every setting, so nothing can be compared");
  }
  if (comparison.seeds.length > 1 && results.some(({ perturbed }) => !perturbed)) {
    io.stderr.write("ganger: warning: unperturbed runs make the intervals too narrow\n");
  }
  io.stdout.write(
    json
      ? `${JSON.stringify(comparisonData(comparison), null, 2)}\n`
      : renderComparison(comparison),
  );
  return missing.length === 0 ? exitCodes.ok : exitCodes.incomplete;
}
