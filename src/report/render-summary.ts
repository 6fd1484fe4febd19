import type { Millis } from "../core/base/time.js";
import { escapeControls } from "../protocol/escape-controls.js";
import { renderPercent } from "../query/render-amount.js";
import { waitCauses } from "../query/wait-causes.js";
import { flavorRows } from "./flavor-table.js";
import { judgedOf, type WaitPair } from "./metrics/calibration.js";
import { hasCost } from "./metrics/preemption-cost.js";
import { causeLabels, sharesIn, waitIn } from "./metrics/wait-split.js";
import { renderShortDuration } from "./short-duration.js";
import type { QueueSummary, RunCost, Summary } from "./summary.js";
import { type Column, renderTable, wrap } from "./table.js";
import { renderPeriod } from "./utilisation.js";
import type { Waiting } from "./waiting.js";

/** Renders a summary as text. The output is deterministic. */
export function renderSummary(summary: Summary): string {
  const { calibrationWarning: warning, calibrationNote: note } = summary;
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
  const columns: Column[] = [
    { title: "queue", align: "left" },
    { title: "applications", align: "right" },
    { title: "gangs", align: "right" },
    { title: "wait mean", align: "right" },
    { title: "p50", align: "right" },
    { title: "p95", align: "right" },
    { title: `${summary.resource} hours`, align: "right" },
  ];
  const { queues, total } = summary;
  const rows = [...queues, total].flatMap((each) => [
    queueRow(each),
    ...(each === total || queues.length > 1 ? recordedRows(each, each === total) : []),
  ]);
  return renderTable(columns, rows);
}

function queueRow(figures: QueueSummary): string[] {
  const { queue, displayName = queue, applications, gangs, wait, hours } = figures;
  return [displayName, integer(applications), integer(gangs), ...waitCells(wait), integer(hours)];
}

/** If only some jobs are calibrated, their simulated waits get a row of their own. */
function recordedRows({ calibration, applications }: QueueSummary, isTotal: boolean): string[][] {
  const rows = (waits: WaitPair | undefined, suffix: string): string[][] => {
    if (waits === undefined) return [];
    const sides: ("recorded" | "simulated")[] = ["recorded"];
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

function closingLines(summary: Summary): string[] {
  const { utilisation, gangs } = summary;
  return [
    `applications  ${integer(summary.done)} done, ${integer(summary.rejected)} rejected, ` +
      `${integer(summary.unfinished)} unfinished`,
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

/** The share of each cause in the total wait of each queue. */
function causeTable({ queues, total }: Summary): string[] {
  const rows = [...queues, total].flatMap((each) => {
    if (waitIn(each) === 0) return [];
    const shares = sharesIn(each).map((share) => (share === null ? "-" : percent(share)));
    return [[each.displayName ?? each.queue, renderShortDuration(waitIn(each)), ...shares]];
  });
  if (rows.length === 0) return [];
  const titles = ["total wait", ...waitCauses.map((cause) => causeLabels[cause])];
  const columns = titles.map((title): Column => ({ title, align: "right" }));
  return ["", ...renderTable([{ title: "why jobs waited", align: "left" }, ...columns], rows)];
}

function costTable({ queues, total, resource }: Summary): string[] {
  if (!queues.some(hasCost)) return [];
  const titles = ["delay mean", "max", "evictions", `lost ${resource} hours`, "wait in guarantee"];
  const columns = titles.map((title): Column => ({ title, align: "right" }));
  const rows = [...queues, total].map((each) => [
    each.displayName ?? each.queue,
    spanCell(each.delay?.mean),
    spanCell(each.delay?.max),
    integer(each.evictions ?? 0),
    (each.lostHours ?? 0).toFixed(1),
    spanCell(each.guaranteeWait?.totalMs),
  ]);
  return ["", ...renderTable([{ title: "queue", align: "left" }, ...columns], rows)];
}

function flavorTable(summary: Summary): string[] {
  const [titles, ...rows] = flavorRows(summary, integer);
  const columns = titles?.map((title, i): Column => ({ title, align: i === 0 ? "left" : "right" }));
  return columns ? ["", ...renderTable(columns, rows)] : [];
}

function lostLine({ lost, resource }: Summary): string {
  const members = `${integer(lost.members)} ${lost.members === 1 ? "member" : "members"}`;
  return `lost          ${integer(lost.hours)} ${resource} hours, with ${members} interrupted`;
}

function firstJobLine(outcome: string, first: string | null): string[] {
  return first === null ? [] : [`              first ${outcome}: ${first}`];
}

const maxRejections = 4;

/** The first rejection in each of a few more queues. */
function atOtherQueues(rejections: readonly string[]): string[] {
  const shown = rejections.slice(0, maxRejections);
  const left = rejections.length - shown.length;
  const lines = shown.map((each) => `at another queue: ${each}`);
  if (left > 0) lines.push(`and at ${integer(left)} more ${left === 1 ? "queue" : "queues"}`);
  return lines.map((line) => `              ${line}`);
}

function percent(part: number): string {
  return renderPercent(part, 1);
}

/** Formats an integer with thousands separators. */
function integer(number: number): string {
  return String(Math.round(number)).replace(/\B(?=(\d{3})+$)/g, ",");
}
