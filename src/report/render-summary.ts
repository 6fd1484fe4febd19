import type { Millis } from "../core/base/time.js";
import { escapeControls } from "../protocol/escape-controls.js";
import { renderShortDuration } from "./short-duration.js";
import type { QueueSummary, RunCost, Summary } from "./summary.js";
import { type Column, renderTable } from "./table.js";

/** Renders a summary as text. The output is deterministic. */
export function renderSummary(summary: Summary): string {
  const lines = [
    ...heading(summary),
    "",
    ...queueTable(summary),
    ...calibrationTable(summary),
    "",
    ...wholeRun(summary),
  ];
  return `${lines.map(escapeControls).join("\n")}\n`;
}

/** Renders the wall time and placement rate as one line. */
export function renderCost(cost: RunCost): string {
  const seconds = (cost.wallMs / 1000).toFixed(2);
  const rate = group(cost.placementsPerSecond);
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
    `${nodes} ${nodes === 1 ? "node" : "nodes"} with ${group(capacity)} ${resource}, ` +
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
  return renderTable(columns, [...summary.queues.map(queueRow), queueRow(summary.total)]);
}

function queueRow(figures: QueueSummary): string[] {
  const { queue, applications, gangs, wait, hours } = figures;
  return [
    queue,
    group(applications),
    group(gangs),
    ...[wait?.mean, wait?.p50, wait?.p95].map((ms) => (ms === undefined ? "-" : renderSpan(ms))),
    group(Math.round(hours)),
  ];
}

function wholeRun(summary: Summary): string[] {
  const { utilisation, gangs } = summary;
  return [
    `applications  ${group(summary.done)} done, ${group(summary.rejected)} rejected, ` +
      `${group(summary.unfinished)} unfinished`,
    ...why("rejected", summary.firstRejected),
    ...atOtherQueues(summary.rejections.slice(1)),
    ...why("unfinished", summary.firstUnfinished),
    `makespan      ${renderSpan(utilisation.makespan)}`,
    `utilisation   ${renderUtilisation(utilisation)}`,
    `gangs         ${group(gangs.timedOut)} timed out, ` +
      `${group(gangs.submittedAgain)} submitted again, ${group(gangs.partlyPlaced)} partly placed`,
    ...(summary.lost.members === 0 ? [] : [lostLine(summary)]),
    `scheduler     ${group(summary.placements)} placements, ${group(summary.requests)} requests ` +
      `in ${group(summary.calls)} calls`,
  ];
}

function renderUtilisation({
  busy,
  busyWhileSubmitting,
  reserved,
}: Summary["utilisation"]): string {
  const arrivals =
    busyWhileSubmitting === null ? "" : `${percent(busyWhileSubmitting)} during arrivals, `;
  return `${arrivals}${percent(busy)} over the makespan, ${percent(reserved)} allocated but idle`;
}

function calibrationTable({ queues, total }: Summary): string[] {
  if (total.calibration === undefined) return [];
  const statistics = ["mean", "p50", "p95"] as const;
  const titles = ["jobs", ...statistics.flatMap((name) => [`${name}: recorded`, "simulated"])];
  const columns = titles.map((title): Column => ({ title, align: "right" }));
  const rows = [...(queues.length > 1 ? queues : []), total].flatMap(({ queue, calibration }) => {
    if (calibration === undefined) return [];
    const { jobs, recorded, simulated } = calibration;
    const waits = statistics.flatMap((name) => [recorded[name], simulated[name]]);
    return [[queue, group(jobs), ...waits.map(renderShortDuration)]];
  });
  return ["", ...renderTable([{ title: "waits", align: "left" }, ...columns], rows)];
}

function lostLine({ lost, resource }: Summary): string {
  const members = `${group(lost.members)} ${lost.members === 1 ? "member" : "members"}`;
  return `lost          ${group(lost.hours)} ${resource} hours, with ${members} interrupted`;
}

function why(outcome: string, first: string | null): string[] {
  return first === null ? [] : [`              first ${outcome}: ${first}`];
}

const maxRejections = 4;

/** The first rejection in each of a few more queues. */
function atOtherQueues(rejections: readonly string[]): string[] {
  const shown = rejections.slice(0, maxRejections);
  const left = rejections.length - shown.length;
  const lines = shown.map((each) => `at another queue: ${each}`);
  if (left > 0) lines.push(`and at ${group(left)} more ${left === 1 ? "queue" : "queues"}`);
  return lines.map((line) => `              ${line}`);
}

function percent(part: number): string {
  return `${(part * 100).toFixed(1)} %`;
}

/** Formats an integer with thousands separators. */
function group(number: number): string {
  return String(Math.round(number)).replace(/\B(?=(\d{3})+$)/g, ",");
}
