import type { Metrics } from "../metrics/metrics.js";
import type { Waiting } from "../waiting.js";

/** Reads one figure of a run; null if the run lacks it. */
export type Measure = (metrics: Metrics) => number | null;

/** The measures of a whole run. */
export const runMeasures = {
  wait: (metrics) => metrics.wait?.mean ?? null,
  rejected: (metrics) => metrics.rejected,
  unfinished: (metrics) => metrics.unfinished,
  starved: (metrics) => metrics.starved,
  slowdown: (metrics) => metrics.slowdown,
  busy: (metrics) => metrics.utilisation.busy,
  busyWhileSubmitting: (metrics) => metrics.utilisation.busyWhileSubmitting,
  reserved: (metrics) => metrics.utilisation.reserved,
  stranded: (metrics) => metrics.stranded,
  makespan: (metrics) => metrics.utilisation.makespan,
  jain: (metrics) => metrics.fairness.jain,
  lost: (metrics) => metrics.lost,
  gangsBroken: (metrics) => metrics.gangsBroken,
  gangsTimedOut: (metrics) => metrics.gangsTimedOut,
} as const satisfies Readonly<Record<string, Measure>>;

/** Utilisation during arrivals, or over the makespan if all jobs arrive at once. */
export const headlineUtilisation: Measure = ({ utilisation: { busy, busyWhileSubmitting } }) =>
  busyWhileSubmitting ?? busy;

/** A wait statistic of the size class with the given index. */
export function waitOf(index: number, figure: keyof Waiting): Measure {
  return ({ sizes }) => sizes[index]?.wait?.[figure] ?? null;
}

/** A wait statistic of one queue. */
export function queueWaitOf(path: string, statistic: keyof Waiting): Measure {
  return ({ queues }) => queues?.find(({ queue }) => queue === path)?.wait?.[statistic] ?? null;
}

/** The number of jobs that finished. */
export const jobsDone: Measure = ({ jobs, rejected, unfinished }) => jobs - rejected - unfinished;

/** The mean number of domains per gang, for each topology level measured in some runs. */
export function domainMeasures(runs: readonly Metrics[]): { level: string; measure: Measure }[] {
  const levels = new Set(runs.flatMap(({ domains = [] }) => domains.map(({ level }) => level)));
  return [...levels].map((level) => ({
    level,
    measure: ({ domains }) => domains?.find((each) => each.level === level)?.mean ?? null,
  }));
}
