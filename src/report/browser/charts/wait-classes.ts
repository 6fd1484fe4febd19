import { bisect } from "../../../core/base/bisect.js";
import { typicalNodeSize } from "../../../sim/workload.js";
import { sizeOf, sizesOn } from "../../metrics/size-classes.js";
import type { PageData } from "../../page/page-data.js";
import { outcomes } from "../../page/page-data.js";
import { percentile, type Waiting, waitingOf } from "../../waiting.js";
import { rankQueues } from "../colours.js";
import { renderQueue } from "../format.js";

/** Jobs whose waits form one distribution. */
export interface WaitClass {
  readonly name: string;
  /** The rank of its colour, if other charts have one for it. */
  readonly hue?: number;
  /** The number of jobs, without the rejected ones. */
  readonly jobs: number;
  /** The waits of the jobs that started, ascending. */
  readonly waits: Float64Array;
  /** The figures of all waits, including those of a recording's jobs that have not started. */
  readonly waiting: Waiting | null;
}

/** Groups jobs into the size classes of `ganger compare`. */
export function bySize(data: PageData): WaitClass[] {
  const { summary, unit, scale } = data.head;
  // The scale of a recorded run has no node size.
  const nodeSize = typicalNodeSize(data.columns.nodeCapacity) ?? unit;
  const sizes = sizesOn({ resource: summary.resource, unit, nodeSize, ...scale });
  return classify(
    data,
    sizes.map(({ name }) => name),
    (job) => sizeOf(sizes, data.columns.jobAmount[job] ?? 0),
  );
}

/** Groups jobs by queue, with the longest median wait first. */
export function byQueue(data: PageData): WaitClass[] {
  const names = data.head.queues.map(({ path }) => renderQueue(path));
  const { ranks } = rankQueues(data.columns, names.length);
  const hues = new Map(names.map((name, queue) => [name, ranks[queue] ?? 0]));
  return classify(data, names, (job) => data.columns.jobQueue[job] ?? 0)
    .map((each) => ({ ...each, hue: hues.get(each.name) ?? 0 }))
    .sort(
      ({ waits: a }, { waits: b }) =>
        percentile(b, 50) - percentile(a, 50) || percentile(b, 100) - percentile(a, 100),
    );
}

/** The simulated and the recorded waits of the calibrated jobs; empty if the log has none. */
export function bySource(data: PageData): WaitClass[] {
  const { calibration } = data.head.summary.total;
  const { jobWait, jobRecordedWait, jobSubmitted } = data.columns;
  const from = calibration?.beforeWindow ? (data.head.summary.utilisation.window?.from ?? 0) : 0;
  // A missing wait is -1, and the class -1 leaves a job out.
  const classOf = (job: number): number =>
    Math.min(jobWait[job] ?? -1, jobRecordedWait[job] ?? -1, (jobSubmitted[job] ?? 0) - from) < 0
      ? -1
      : 0;
  return [
    ...classify(data, ["simulated"], classOf),
    ...classify(data, ["recorded in the log"], classOf, jobRecordedWait),
  ];
}

/** The fraction of a class that started within `wait`. */
export function startedWithin({ waits, jobs }: WaitClass, wait: number): number {
  return jobs === 0 ? 0 : bisect(0, waits.length, (i) => (waits[i] ?? 0) <= wait) / jobs;
}

function classify(
  { columns }: PageData,
  names: readonly string[],
  classOf: (job: number) => number,
  times: Float64Array = columns.jobWait,
): WaitClass[] {
  const jobs = names.map(() => 0);
  const waits = names.map((): number[] => []);
  const allWaits = names.map((): number[] => []);
  const rejected = outcomes.indexOf("rejected");
  for (let job = 0; job < columns.jobWait.length; job++) {
    const own = classOf(job);
    if (own < 0 || columns.jobOutcome[job] === rejected || !columns.jobCounted[job]) continue;
    jobs[own] = (jobs[own] ?? 0) + 1;
    const wait = times[job] ?? -1;
    if (wait >= 0) allWaits[own]?.push(wait);
    if (columns.jobStarted[job]) waits[own]?.push(wait);
  }
  return names
    .map((name, i) => ({
      name,
      jobs: jobs[i] ?? 0,
      waits: Float64Array.from(waits[i] ?? []).sort(),
      waiting: waitingOf(allWaits[i] ?? []),
    }))
    .filter((each) => each.jobs > 0);
}
