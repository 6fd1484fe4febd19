import { fillCauses } from "../../page/charts/wait-causes.js";
import { find, make } from "../../page/dom.js";
import { renderCount, renderQueue, renderTime } from "../../page/format.js";
import { fillCalibration } from "../../page/tables/calibration-table.js";
import { plainTable } from "../../page/tables/plain-table.js";
import { fillFlavors } from "../../page/tables/summary-tables.js";
import type { PageHead } from "../../report/page/page-data.js";
import type { Summary } from "../../report/summary.js";

type Measure = readonly [
  name: string,
  read: (summary: Summary) => number | undefined,
  render: (value: number) => string,
];

const measures: readonly Measure[] = [
  ["mean wait", ({ total }) => total.wait?.mean, renderTime],
  ["p95 wait", ({ total }) => total.wait?.p95, renderTime],
  ["makespan", ({ utilisation }) => utilisation.makespan, renderTime],
  [
    "utilisation in %",
    ({ utilisation: { window, busy } }) => Math.round(100 * (window?.busy ?? busy)),
    renderCount,
  ],
  ["jobs done", ({ done }) => done, renderCount],
  ["evictions", ({ total }) => total.evictions ?? 0, renderCount],
  ["gangs timed out", ({ gangs }) => gangs.timedOut, renderCount],
];

/** More rows would stall the page. */
const maxQueues = 50;

/** Shows the figures of a whole run, beside those of the pinned run if there is one. */
export function showResults({ summary, warnings = [] }: PageHead, pinned?: Summary): void {
  const queues = summary.queues.slice(0, maxQueues);
  const notes = [
    summary.calibrationWarning ?? summary.calibrationNote,
    summary.firstRejected && `${summary.rejected} rejected, such as ${summary.firstRejected}`,
    summary.firstUnfinished &&
      `${summary.unfinished} unfinished, such as ${summary.firstUnfinished}`,
    summary.queues.length > maxQueues && `The results list only the first ${maxQueues} queues.`,
    ...warnings,
  ];
  find("warnings").replaceChildren(...notes.flatMap((text) => (text ? make("li", {}, text) : [])));
  const perQueue = queues.map(
    ({ queue, displayName = queue }): Measure => [
      `mean wait of ${renderQueue(displayName)}`,
      (run) => run.queues.find((each) => each.queue === queue)?.wait?.mean,
      renderTime,
    ],
  );
  const rows = measures.concat(queues.length > 1 ? perQueue : []).map(([name, read, render]) => {
    const [before, after] = [pinned && read(pinned), read(summary)];
    const cell = (value: number | undefined): string => (value === undefined ? "–" : render(value));
    if (pinned === undefined) return [name, cell(after)];
    const change = before === undefined || after === undefined ? 0 : after - before;
    const signed = `${change < 0 ? "−" : "+"}${render(Math.abs(change))}`;
    return [name, cell(before), cell(after), change === 0 ? "–" : signed];
  });
  const titles = pinned ? ["", "pinned", "this run", "change"] : ["", "this run"];
  find("figures").replaceChildren(plainTable(titles, rows));
  fillFlavors(find("figures"), { ...summary, queues });
  find("pin").textContent = pinned ? "Unpin" : "Pin to compare";
  for (const [id, fill] of Object.entries({ causes: fillCauses, calibration: fillCalibration })) {
    const host = find(id);
    host.replaceChildren(host.firstElementChild ?? "");
    host.hidden = true;
    fill(host, { ...summary, queues });
  }
}
