// Formats the figures of `summary.ts` as the text that `ganger simulate` prints.

import type { Millis } from "../core/base/time.js";
import { escapeControls } from "../protocol/escape-controls.js";
import { count } from "../query/render-amount.js";
import { waitCauses } from "../query/wait-causes.js";
import { flavorRows } from "./flavor-table.js";
import { judgedOf, type WaitPair } from "./metrics/calibration.js";
import { hasCost } from "./metrics/preemption-cost.js";
import { causeLabels, negligibleWaitMs, sharesIn, waitIn } from "./metrics/wait-split.js";
import { countUnfinished } from "./reported-job.js";
import { renderShortDuration } from "./short-duration.js";
import type { QueueSummary, RunCost, Summary } from "./summary.js";
import { renderHours } from "./sums.js";
import { left, percent, renderTable, right, wrap } from "./table.js";
import { renderPeriod } from "./utilisation.js";
import type { Waiting } from "./waiting.js";

/** Renders a summary as text tables for a terminal. Equal summaries give equal text. */
export function renderSummary(summary: Summary): string {
  const {
    historyWarning,
    calibrationWarning: warning = historyWarning,
    calibrationNote: note,
  } = summary;
  const lines = [
    ...(warning === undefined ? [] : [...wrap(warning), ""]),
    ...heading(summary),
    "",
    ...queueTable(summary),
    ...causeTable(summary),
    ...costTable(summary),
    ...flavorTable(summary),
    "",
    ...(note === undefined ? [] : [...wrap(note), ""]),
    ...closingLines(summary),
  ];
  // Names come from the workload, and must not send control characters to the terminal.
  return `${lines.map(escapeControls).join("\n")}\n`;
}

/** Renders the wall time and placement rate as one line. */
export function renderCost(cost: RunCost): string {
  const seconds = (cost.wallMs / 1000).toFixed(2);
  const rate = integer(cost.placementsPerSecond);
  return `timing        ${seconds} s wall time, ${rate} placements/s\n`;
}

/** Formats a duration: `2 d 03:04:05`, `03:04:05` or `4.5 s`. */
export function renderSpan(span: Millis): string {
  if (span < 60_000) return `${(Math.round(span / 100) / 10).toFixed(1)} s`;
  const seconds = Math.round(span / 1000);
  const days = Math.floor(seconds / 86_400);
  const clock = [Math.floor(seconds / 3600) % 24, Math.floor(seconds / 60) % 60, seconds % 60]
    .map((part) => String(part).padStart(2, "0"))
    .join(":");
  return days === 0 ? clock : `${days} d ${clock}`;
}

function heading(summary: Summary): string[] {
  const { profile, startGate, seed, nodes, capacity, resource } = summary;
  return [
    summary.workload,
    `${nodes} ${nodes === 1 ? "node" : "nodes"} with ${integer(capacity)} ${resource}, ` +
      `profile ${profile}, start gate ${startGate}${seed === null ? "" : `, seed ${seed}`}`,
  ];
}

function queueTable(summary: Summary): string[] {
  const titles = ["applications", "gangs", "wait mean", "p50", "p95", `${summary.resource} hours`];
  const { queues, total } = summary;
  const rows = [...queues, total].flatMap((each) => [
    queueRow(each),
    // The recorded waits of a single queue would only repeat those of the total.
    ...(each === total || queues.length > 1 ? recordedRows(each, each === total) : []),
  ]);
  const table = renderTable([left("queue"), ...titles.map(right)], rows);
  if (total.stillWaiting === undefined) return table;
  const jobs = count(total.stillWaiting, "job");
  return [...table, `The waits include the wait so far of ${jobs} that had not started.`];
}

function queueRow(figures: QueueSummary): string[] {
  const { queue, displayName = queue, applications, gangs, wait, hours } = figures;
  return [
    displayName,
    integer(applications),
    integer(gangs),
    ...waitCells(wait),
    renderHours(hours),
  ];
}

/**
 * Returns the indented rows that compare a queue's waits with those in the log; none if the log
 * records no waits.
 */
function recordedRows({ calibration, applications }: QueueSummary, isTotal: boolean): string[][] {
  const rows = (waits: WaitPair | undefined, suffix: string): string[][] => {
    if (waits === undefined) return [];
    const sides: ("recorded" | "simulated")[] = ["recorded"];
    // If the comparison covers all jobs, the queue's own row shows their simulated waits already.
    if (waits.jobs !== applications) sides.push("simulated");
    const jobs = integer(waits.jobs);
    return sides.map((side) => [`  ${side}${suffix}`, jobs, "", ...waitCells(waits[side])]);
  };
  const early = isTotal ? calibration?.beforeWindow : undefined;
  return [...rows(judgedOf(calibration), ""), ...rows(early, " before the window")];
}

function waitCells(wait: Waiting | null): string[] {
  return [wait?.mean, wait?.p50, wait?.p95].map(spanCell);
}

function spanCell(ms: Millis | undefined): string {
  return ms === undefined ? "-" : renderSpan(ms);
}

/** Renders the labelled lines at the end, which describe the run as a whole. */
function closingLines(summary: Summary): string[] {
  const { utilisation, gangs } = summary;
  return [
    `applications  ${integer(summary.done)} done, ${integer(summary.rejected)} rejected, ` +
      countUnfinished(summary)
        .map(([label, jobs]) => `${integer(jobs)} ${label}`)
        .join(", "),
    ...firstJobLine("failed", summary.firstFailed ?? null),
    ...firstJobLine("rejected", summary.firstRejected),
    ...atOtherQueues(summary.rejections.slice(1)),
    ...firstJobLine("unfinished", summary.firstUnfinished),
    `makespan      ${renderSpan(utilisation.makespan)}`,
    `utilisation   ${renderUtilisation(utilisation)}`,
    ...(utilisation.window?.partitions ?? []).map(
      ({ name, resource, busy }) =>
        `              partition ${name}: ${percent(busy)} of its ${resource}`,
    ),
    `gangs         ${integer(gangs.timedOut)} timed out, ` +
      `${integer(gangs.submittedAgain)} submitted again, ${integer(gangs.partlyPlaced)} partly placed`,
    ...(summary.lost.members === 0 ? [] : [lostLine(summary)]),
    `scheduler     ${integer(summary.placements)} placements, ${integer(summary.requests)} requests ` +
      `in ${integer(summary.calls)} calls`,
  ];
}

/**
 * Renders the utilisation. The makespan includes the end of the run, when the cluster drains, so a
 * more telling figure comes first if there is one: that of the log's measured period (`window`), or
 * else that from the first submission to the last.
 */
function renderUtilisation({
  busy,
  busyWhileSubmitting,
  reserved,
  window,
}: Summary["utilisation"]): string {
  if (window !== undefined) {
    return `${percent(window.busy)} ${renderPeriod(window)}, ${percent(busy)} over the makespan`;
  }
  const arrivals =
    busyWhileSubmitting === null ? "" : `${percent(busyWhileSubmitting)} during arrivals, `;
  return `${arrivals}${percent(busy)} over the makespan, ${percent(reserved)} allocated but idle`;
}

function causeTable({ queues, total }: Summary): string[] {
  const rows = [...queues, total].flatMap((each) => {
    if (waitIn(each) < negligibleWaitMs) return [];
    const shares = sharesIn(each).map(percent);
    return [[each.displayName ?? each.queue, renderShortDuration(waitIn(each)), ...shares]];
  });
  if (rows.length === 0) return [];
  const titles = ["total wait", ...waitCauses.map((cause) => causeLabels[cause])];
  return ["", ...renderTable([left("why jobs waited"), ...titles.map(right)], rows)];
}

/** Renders what each queue lost beyond its jobs' first waits. */
function costTable({ queues, total, resource }: Summary): string[] {
  if (!queues.some(hasCost)) return [];
  const titles = ["delay mean", "max", "evictions", `lost ${resource} hours`, "wait in guarantee"];
  const rows = [...queues, total].map((each) => [
    each.displayName ?? each.queue,
    spanCell(each.delay?.mean),
    spanCell(each.delay?.max),
    integer(each.evictions ?? 0),
    (each.lostHours ?? 0).toFixed(1),
    spanCell(each.guaranteeWait?.totalMs),
  ]);
  return ["", ...renderTable([left("queue"), ...titles.map(right)], rows)];
}

function flavorTable(summary: Summary): string[] {
  const [titles, ...rows] = flavorRows(summary, renderHours);
  const columns = titles?.map((title, i) => (i === 0 ? left(title) : right(title)));
  return columns ? ["", ...renderTable(columns, rows)] : [];
}

function lostLine({ lost, resource }: Summary): string {
  const members = `${integer(lost.members)} ${lost.members === 1 ? "member" : "members"}`;
  return `lost          ${renderHours(lost.hours)} ${resource} hours, with ${members} interrupted`;
}

function firstJobLine(outcome: string, first: string | null): string[] {
  return first === null ? [] : [`              first ${outcome}: ${first}`];
}

/** After the first rejection, those of at most this many other queues are listed. */
const maxRejections = 4;

function atOtherQueues(rejections: readonly string[]): string[] {
  const shown = rejections.slice(0, maxRejections);
  const rest = rejections.length - shown.length;
  const lines = shown.map((each) => `at another queue: ${each}`);
  if (rest > 0) lines.push(`and at ${integer(rest)} more ${rest === 1 ? "queue" : "queues"}`);
  return lines.map((line) => `              ${line}`);
}

/** Rounds a number, and formats it with thousands separators: `12,345`. */
function integer(number: number): string {
  return String(Math.round(number)).replace(/\B(?=(\d{3})+$)/g, ",");
}
