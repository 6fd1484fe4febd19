import { fillCauses } from "../../report/browser/charts/wait-causes.js";
import { find, make } from "../../report/browser/dom.js";
import { renderCount, renderQueue, renderShare, renderTime } from "../../report/browser/format.js";
import { fillCalibration } from "../../report/browser/tables/calibration-table.js";
import { plainTable } from "../../report/browser/tables/plain-table.js";
import { fillFlavors } from "../../report/browser/tables/summary-tables.js";
import type { PageHead } from "../../report/page/page-data.js";
import type { Summary } from "../../report/summary.js";
import { renderPeriod } from "../../report/utilisation.js";

type Measure = readonly [
  name: string,
  read: (summary: Summary) => number | undefined,
  render: (value: number) => string,
];

/** An earlier run whose figures are shown beside the current ones. */
export interface Pinned {
  readonly name: string;
  readonly summary: Summary;
}

const makespan: Measure = ["makespan", ({ utilisation }) => utilisation.makespan, renderTime];

const counts: readonly Measure[] = [
  ["jobs done", ({ done }) => done, renderCount],
  ["evictions", ({ total }) => total.evictions ?? 0, renderCount],
  ["gangs timed out", ({ gangs }) => gangs.timedOut, renderCount],
];

/** The most queues that the results list. More rows would stall the page. */
const maxQueues = 50;

/** Shows the figures of a whole run, beside those of the pinned run if there is one. */
export function showResults({ summary, warnings = [] }: PageHead, pinned?: Pinned): void {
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
  const runs = pinned ? [summary, pinned.summary] : [summary];
  const rows = measuresOf(runs).map(([name, read, render]) => {
    const [after, before] = runs.map(read);
    const cell = (value: number | undefined): string => (value === undefined ? "–" : render(value));
    if (pinned === undefined) return [name, cell(after)];
    const change = before === undefined || after === undefined ? 0 : after - before;
    const signed = `${change < 0 ? "−" : "+"}${render(Math.abs(change))}`;
    return [name, cell(before), cell(after), change === 0 ? "–" : signed];
  });
  const titles = pinned ? ["", `pinned: ${pinned.name}`, "this run", "change"] : ["", "this run"];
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

/** Lists the rows of the table of figures. Each period and queue of any of the runs gets one. */
function measuresOf(runs: readonly Summary[]): Measure[] {
  const periods = new Set(runs.flatMap((run) => [...sharesBusy(run).keys()]));
  const perPeriod = [...periods].map(
    (period): Measure => [
      `utilisation ${period} in %`,
      (run) => sharesBusy(run).get(period),
      (part) => renderShare(part).replace(" %", ""),
    ],
  );
  const queues = runs.flatMap((run) => run.queues.slice(0, maxQueues));
  const names = new Map(queues.map(({ queue, displayName = queue }) => [queue, displayName]));
  // A delay also includes the time that a job loses after its start.
  const hasDelays = runs.some(({ total }) => total.delay?.mean !== total.wait?.mean);
  const criteria = hasDelays ? (["wait", "delay"] as const) : (["wait"] as const);
  const times = criteria.flatMap((criterion): Measure[] => [
    [`mean ${criterion}`, ({ total }) => total[criterion]?.mean, renderTime],
    [`p95 ${criterion}`, ({ total }) => total[criterion]?.p95, renderTime],
  ]);
  const perQueue = criteria.flatMap((criterion) =>
    [...names].map(
      ([queue, name]): Measure => [
        `mean ${criterion} of ${renderQueue(name)}`,
        (run) => run.queues.find((each) => each.queue === queue)?.[criterion]?.mean,
        renderTime,
      ],
    ),
  );
  return [...times, makespan, ...perPeriod, ...counts, ...(names.size > 1 ? perQueue : [])];
}

/** The utilisation in each period that a report's header shows. */
function sharesBusy({ utilisation }: Summary): Map<string, number> {
  const { window, busy, busyWhileSubmitting: early } = utilisation;
  if (window) return new Map([[renderPeriod(window), window.busy]]);
  return new Map(early === null ? [] : [["during arrivals", early]]).set("over the makespan", busy);
}
