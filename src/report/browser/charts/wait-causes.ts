import { waitCauses } from "../../../query/wait-causes.js";
import type { WaitCauses } from "../../../sim/run/run-record.js";
import { timeIn } from "../../../sim/run/wait-split.js";
import { causeLabels, negligibleWaitMs, sharesIn, waitIn } from "../../metrics/wait-split.js";
import type { Columns } from "../../page/page-data.js";
import type { Summary } from "../../summary.js";
import { causeHues, hueName } from "../colours.js";
import { make } from "../dom.js";
import { renderQueue, renderShare, renderTime } from "../format.js";
import { plainTable } from "../tables/plain-table.js";
import { Legend } from "./legend.js";

const hint =
  "Shares of the total wait. A share is not a saving, because the capacity that one job gains is " +
  "lost to another: test a remedy with ganger compare. Cluster full means too little free " +
  "capacity for that job, even if much was idle. Fragmented capacity was free but did not " +
  "fit; reserved capacity was kept for other jobs.";

const colours = waitCauses.map((cause) => hueName(causeHues[cause]));

/** A table of the causes of waits, with a stacked bar after each row's name. */
export function causeChart(
  [first = "", ...titles]: readonly string[],
  rows: readonly (readonly string[])[],
  splits: readonly WaitCauses[],
): HTMLElement[] {
  const longest = splits.reduce((most, split) => Math.max(most, waitIn(split)), 1);
  const bar = (split: WaitCauses = {}): HTMLElement =>
    make(
      "div",
      { class: "split", "aria-hidden": "true" },
      ...waitCauses.map((cause, i) =>
        make("span", {
          style: `width: ${(100 * timeIn(split, cause)) / longest}%; --own: var(${colours[i]})`,
        }),
      ),
    );
  const entries = waitCauses.map((key, i) => ({
    name: causeLabels[key],
    colour: colours[i] ?? "",
  }));
  const body = rows.map(([name = "", ...cells], row) => [name, bar(splits[row]), ...cells]);
  return [
    make("p", { class: "hint" }, hint),
    new Legend(entries).element,
    plainTable([first, "", ...titles], body),
  ];
}

/** Shows why the jobs of each queue waited, longest total first. Hidden if no job waited. */
export function fillCauses(host: HTMLElement, { queues, total }: Summary): void {
  const waiting = [total, ...(queues.length > 1 ? queues : [])]
    .filter((each) => waitIn(each) >= negligibleWaitMs)
    .sort((a, b) => waitIn(b) - waitIn(a));
  if (waiting.length === 0) return;
  const rows = waiting.map((each) => [
    renderQueue(each.displayName ?? each.queue),
    renderTime(waitIn(each)),
    ...sharesIn(each).map((share) => (share === null ? "–" : renderShare(share))),
  ]);
  const titles = ["queue", "total wait", ...waitCauses.map((cause) => causeLabels[cause])];
  host.append(...causeChart(titles, rows, waiting));
  host.hidden = false;
}

/** The labels for one job. They avoid "cluster full": a wide job can wait while much is idle. */
const jobLabels = { ...causeLabels, clusterFull: "too little free for it" };

/** The parts of a job's wait, longest first, such as `own quota 2h, reserved 5m`. */
export function describeWait({ jobWait, jobWaitSplit }: Columns, job: number): string {
  return waitCauses
    .map((cause, i) => ({ cause, ms: jobWaitSplit[i * jobWait.length + job] ?? 0 }))
    .filter(({ cause, ms }) => ms >= (cause === "other" ? negligibleWaitMs : 1))
    .sort((a, b) => b.ms - a.ms)
    .map(({ cause, ms }) => `${jobLabels[cause]} ${renderTime(ms)}`)
    .join(", ");
}
