import { availableParallelism } from "node:os";
import { escapeControls } from "../protocol/escape-controls.js";
import { count } from "../query/render-amount.js";
import { findCalibrationWarning } from "../report/comparison/caveats.js";
import { compareRuns } from "../report/comparison/compare-runs.js";
import { writeComparison } from "../report/page/write-report.js";
import type { RunResult } from "../report/result.js";
import { renderShortDuration } from "../report/short-duration.js";
import { wrap } from "../report/table.js";
import { arrivalPeriodOf } from "../sim/vary-jobs.js";
import { memberCount, type Workload } from "../sim/workload.js";
import { executeAll, openThreads, RunError } from "./compare/execute-all.js";
import { RunsBar } from "./compare/runs-bar.js";
import { exitCodes, type Io, printError, warn } from "./io.js";
import { printLoadError } from "./load-queues.js";
import { loadRun, sourcesOf } from "./load-run.js";
import { OutputError, openOutput } from "./output-file.js";
import { asItIs, type RunSettings } from "./run-settings.js";
import { renderWritten } from "./simulate.js";
import type { SizeArguments } from "./size/arguments.js";
import { renderAnswer, renderSizing, type SizingAtLoad } from "./size/render-sizing.js";
import { findSize } from "./size/search.js";

/** The search is repeated with this factor on the load. */
const growth = 1.2;

/** As for `add-nodes`. */
const maxAdded = 9999;

/** Runs `size` and returns the exit code. */
export async function runSizing(command: SizeArguments, io: Io): Promise<number> {
  const { report: path, force, target, json } = command;
  const loaded = loadRun({ ...command, seed: undefined });
  if (!loaded.ok) return printLoadError(loaded, io);
  const grown = loadRun({ ...command, settings: settingsFor(command, 1), seed: undefined });
  if (!grown.ok) return printLoadError(grown, io);
  warn(io, loaded.warnings);
  const { name, nodes } = loaded.workload;
  try {
    const report =
      path && openOutput({ option: "report", path, kind: "report", force }, sourcesOf(command));
    const { sizings, results } = await searchAll(command, loaded.workload, io);
    const comparison = compareRuns(results);
    const calibrationWarning = findCalibrationWarning(comparison.contenders);
    const calibrationNote = results[0]?.metrics.calibrationNote;
    const caveat = calibrationWarning ?? calibrationNote;
    const data = {
      calibrationWarning,
      calibrationNote,
      workload: name,
      nodes: nodes.length,
      target,
      sizings,
    };
    const goal =
      `${count(nodes.length, "node")} now; target: a ${target.statistic} wait of at most ` +
      `${renderShortDuration(target.limitMs)}${target.perQueue ? " in every queue" : ""}`;
    const lines = [
      ...(caveat === undefined ? [] : [...wrap(caveat), ""]),
      name,
      goal,
      ...sizings.flatMap((sizing) => renderSizing(sizing, target, nodes.length)),
    ];
    io.stdout.write(
      `${json ? JSON.stringify(data, null, 2) : lines.map(escapeControls).join("\n")}\n`,
    );
    if (report) {
      const [answer = "", ...others] = sizings.map((each) => renderAnswer(each, nodes.length));
      const findings = [`${goal}.`, ...others, "The figures below are those of seed 1.", answer];
      const { origin } = command;
      report.write(writeComparison(comparison, loaded.warnings, { origin, findings }));
      report.close();
      if (!json) io.stdout.write(renderWritten(report.path));
    }
    return sizings[0]?.nodes === null ? exitCodes.incomplete : exitCodes.ok;
  } catch (error) {
    if (!(error instanceof OutputError || error instanceof RunError)) throw error;
    const code = printError(io, error.message);
    return error instanceof RunError ? exitCodes.incomplete : code;
  }
}

/** Searches at each load. The results are those of seed 1 at the first load, present size first. */
async function searchAll(
  command: SizeArguments,
  { nodes: { length: present }, jobs }: Workload,
  io: Io,
): Promise<{ readonly sizings: SizingAtLoad[]; readonly results: RunResult[] }> {
  const { workload, exact, seeds, threads = availableParallelism() } = command;
  const { load: own = 1 } = command.settings;
  const loads = arrivalPeriodOf(jobs) > 0 ? [own, Number((own * growth).toFixed(4))] : [own];
  // An estimate for each load: the bisection, the neighbours, and three sizes with all seeds.
  const expected = loads.length * (Math.ceil(Math.log2(present)) + 5 + 3 * (seeds - 1));
  const bar = new RunsBar(io, expected);
  const sizings: SizingAtLoad[] = [];
  const results: RunResult[] = [];
  let done = 0;
  const show = (more: number, worked: number): void =>
    bar.show(Math.min(done + more, expected - 1), Math.min(done + worked, expected - 1));
  try {
    for (const load of loads) {
      const known = new Map<number, RunResult[]>();
      const measure = async (nodes: number, wanted: number): Promise<RunResult["metrics"][]> => {
        const runs = known.get(nodes) ?? [];
        known.set(nodes, runs);
        const settings = settingsFor(command, nodes - present, load);
        const orders = Array.from({ length: wanted }, (_, index) => index + 1)
          .slice(runs.length)
          .map((seed) => ({ workload, settings, seed, exact, wantsJobs: false }));
        const parallel = Math.min(orders.length, threads);
        const pool = parallel > 1 ? await openThreads(parallel) : undefined;
        runs.push(...(await executeAll(orders, pool, show)).map(({ result }) => result));
        done += orders.length;
        return runs.slice(0, wanted).map(({ metrics }) => metrics);
      };
      const least = command.node === undefined ? 1 : present;
      const widest = jobs.reduce((most, job) => Math.max(most, memberCount(job)), 0);
      const range = { present, least, most: present + maxAdded, widest, measure };
      const sizing = await findSize(range, command.target, seeds);
      const { nodes } = sizing;
      const settings = nodes === null ? null : settingsFor(command, nodes - present, load).text;
      sizings.push({ load, settings, ...sizing });
      const sizes = new Set([present, ...sizing.curve.map((point) => point.nodes)]);
      if (load === own) results.push(...[...sizes].flatMap((size) => known.get(size)?.[0] ?? []));
      // A higher load cannot do better.
      if (nodes === null) break;
    }
  } finally {
    bar.clear();
  }
  return { sizings, results };
}

/** The user's settings with some nodes more or fewer, and perhaps another load. */
function settingsFor({ settings, node }: SizeArguments, added: number, load?: number): RunSettings {
  const addNodes = node === undefined ? added : `${added}x${node}`;
  const isOwnLoad = load === undefined || load === (settings.load ?? 1);
  const parts = [
    isOwnLoad ? settings.text : settings.text.replace(/(^|\+)load=[^+]*/, "").replace(/^\+/, ""),
    added > 0 ? `add-nodes=${addNodes}` : "",
    added < 0 ? `remove-nodes=${-added}` : "",
    isOwnLoad ? "" : `load=${load}`,
  ];
  return {
    ...settings,
    text: parts.filter((part) => part !== "" && part !== asItIs.text).join("+") || asItIs.text,
    ...(added > 0 && { addNodes }),
    ...(added < 0 && { removeNodes: -added }),
    ...(!isOwnLoad && { load }),
  };
}
