import { escapeControls } from "../protocol/escape-controls.js";
import { count } from "../query/render-amount.js";
import { Recorder } from "../report/page/recorder.js";
import { writeReport } from "../report/page/write-report.js";
import { renderCost, renderSummary } from "../report/render-summary.js";
import { Sampler } from "../report/sampler.js";
import { costOf, type RunCost, type Summary, summarize } from "../report/summary.js";
import { renderRowTotals } from "../sim/row-account.js";
import type { RunRecord } from "../sim/run/run-record.js";
import { simulate, type Witness } from "../sim/run/simulate.js";
import type { SimulationSettings } from "../sim/settings.js";
import type { Workload } from "../sim/workload.js";
import type { SimulateArguments } from "./arguments.js";
import { writeRun } from "./compare/write-run.js";
import { isSameFile } from "./files.js";
import { complain, exitCodes, type Io, warn } from "./io.js";
import { refuseQueues } from "./load-queues.js";
import { loadRun, sourcesOf } from "./load-run.js";
import { OutputFault, type OutputFile, openOutput, writing } from "./output-file.js";
import { ProgressLine } from "./progress.js";
import { traceInto } from "./tracer.js";

/** What is simulated and how it is shown. */
interface Play {
  readonly workload: Workload;
  readonly settings: SimulationSettings;
  readonly json: boolean;
}

/** What came of it. */
interface Played {
  readonly run: RunRecord;
  readonly summary: Summary;
  readonly cost: RunCost;
  /** Where its report is. Absent: nobody wanted one. */
  readonly report?: string;
}

/**
 * Simulates, prints the summary and returns the exit code.
 *
 * @param reportOption  the option that named the report, for messages
 */
export function runSimulation(command: SimulateArguments, io: Io, reportOption = "report"): number {
  const { out, json } = command;
  if (out !== undefined) return writeRun(out, command, io);
  const loaded = loadRun(command);
  if (!loaded.ok) return refuseQueues(loaded, io);
  warn(io, loaded.warnings);
  const { workload, settings } = loaded;
  const { queues } = command.settings;
  const name = queues === undefined ? workload.name : `${workload.name}, queues of ${queues}`;
  const asked = { workload: { ...workload, name }, settings, json };
  try {
    return tell(playInto(asked, openOutputs(command, reportOption), io), asked, io);
  } catch (fault) {
    if (!(fault instanceof OutputFault)) throw fault;
    return complain(io, fault.message);
  }
}

interface Outputs {
  readonly trace: OutputFile | undefined;
  readonly report: OutputFile | undefined;
}

function openOutputs(command: SimulateArguments, reportOption: string): Outputs {
  const { trace, report, force } = command;
  if (trace && report && writing(report, () => isSameFile(report, trace))) {
    throw new OutputFault(`--report ${report} would overwrite the trace`);
  }
  const open = (kind: keyof Outputs, option: string): OutputFile | undefined => {
    const path = command[kind];
    if (path === undefined) return undefined;
    return openOutput({ option, path, kind, force }, sourcesOf(command));
  };
  return { trace: open("trace", "trace"), report: open("report", reportOption) };
}

function playInto(asked: Play, { trace, report }: Outputs, io: Io): Played {
  try {
    const witness = trace === undefined ? {} : traceInto(trace, asked.workload, asked.settings);
    const played =
      report === undefined ? play(asked, io, witness) : playReported(asked, io, witness, report);
    trace?.close();
    return played;
  } finally {
    trace?.discard();
  }
}

/** Plays and writes the report of it. */
function playReported(asked: Play, io: Io, witness: Witness, file: OutputFile): Played {
  const recorder = new Recorder(asked.workload);
  const sampler = new Sampler(asked.workload);
  const played = play(asked, io, {
    ...witness,
    onCall: (at, requests, response) => {
      recorder.onCall(at, requests);
      witness.onCall?.(at, requests, response);
    },
    onStay: recorder.onStay,
    onProgress: (moment) => sampler.onProgress(moment),
  });
  file.write(writeReport(played.run, recorder, sampler.samples));
  file.close();
  return { ...played, report: file.path };
}

function play({ workload, settings }: Play, io: Io, witness: Witness): Played {
  const progress = new ProgressLine(io);
  const startedAt = io.now();
  try {
    const run = simulate(workload, settings, {
      ...witness,
      onProgress: (moment) => {
        progress.show(moment);
        witness.onProgress?.(moment);
      },
    });
    const cost = costOf(run, Math.round(io.now() - startedAt));
    return { run, summary: summarize(run), cost };
  } finally {
    progress.clear();
  }
}

function tell({ summary, cost, report }: Played, { json, workload }: Play, io: Io): number {
  io.stdout.write(json ? asJson(summary, cost, workload) : asText(summary, cost, workload));
  if (report !== undefined && !json) {
    io.stdout.write(renderWritten(report));
  }
  const kept = keepsPromises(summary, io);
  return kept && summary.done === summary.total.applications ? exitCodes.ok : exitCodes.incomplete;
}

/** Names the report that was written. */
export function renderWritten(report: string): string {
  return `report        ${escapeControls(report)} (open it in a browser)\n`;
}

function asJson(summary: Summary, cost: RunCost, { rows }: Workload): string {
  return `${JSON.stringify({ ...summary, rows, timing: cost }, null, 2)}\n`;
}

function asText(summary: Summary, cost: RunCost, { rows }: Workload): string {
  const account = rows === undefined ? "" : `rows          ${renderRowTotals(rows)}\n`;
  return `${renderSummary(summary)}${account}${renderCost(cost)}`;
}

/** Under the gate `fit` a gang is placed as a whole or not at all. */
function keepsPromises(summary: Summary, io: Io): boolean {
  const { partlyPlaced } = summary.gangs;
  if (summary.startGate !== "fit" || partlyPlaced === 0) return true;
  io.stderr.write(`ganger: ${count(partlyPlaced, "gang")} partly placed under start gate fit\n`);
  return false;
}
