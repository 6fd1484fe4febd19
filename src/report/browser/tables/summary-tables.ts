import { flavorRows } from "../../flavor-table.js";
import { hasCost } from "../../metrics/preemption-cost.js";
import type { Summary } from "../../summary.js";
import { renderHours } from "../../sums.js";
import { renderPeriod } from "../../utilisation.js";
import { make } from "../dom.js";
import { renderCount, renderQueue, renderShare, renderTime } from "../format.js";
import { plainTable } from "./plain-table.js";

/** Shows the utilisation of each Slurm partition, if there are several. */
export function fillPartitions(host: HTMLElement, { utilisation: { window } }: Summary): void {
  if (window === undefined || window.partitions.length === 0) return;
  const rows = window.partitions.map(({ name, resource, busy }) => [
    name,
    `${renderShare(busy)} of its ${resource}`,
  ]);
  host.append(plainTable(["partition", `utilisation ${renderPeriod(window)}`], rows));
}

/** Shows the usage of each flavor, if there are any. */
export function fillFlavors(host: HTMLElement, summary: Summary): void {
  const [titles, ...rows] = flavorRows(summary, renderHours);
  const named = rows.map(([queue = "", ...hours]) => [renderQueue(queue), ...hours]);
  if (titles !== undefined) host.append(plainTable(titles, named));
}

/** Shows what evictions, failures and late surplus members cost each queue, if anything. */
export function fillCosts(host: HTMLElement, { queues, total, resource }: Summary): void {
  if (!queues.some(hasCost)) return;
  const time = (ms: number | undefined): string => (ms === undefined ? "–" : renderTime(ms));
  const titles = [
    "queue",
    "mean wait",
    "mean delay",
    "longest delay",
    "evictions",
    `lost ${resource} hours`,
    "wait in guarantee",
  ];
  const rows = [total, ...queues].map((each) => [
    renderQueue(each.displayName ?? each.queue),
    ...[each.wait?.mean, each.delay?.mean, each.delay?.max].map(time),
    renderCount(each.evictions ?? 0),
    (each.lostHours ?? 0).toFixed(1),
    time(each.guaranteeWait?.totalMs),
  ]);
  const hint =
    "Delay adds repeated work and later waits to the first wait. The last column is how long " +
    "the queue had a pending job that fitted its unused guarantee.";
  host.append(make("p", { class: "hint" }, hint), plainTable(titles, rows));
  host.hidden = false;
}
