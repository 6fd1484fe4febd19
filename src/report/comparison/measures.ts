import type { Metrics, QueueMetrics } from "../metrics/metrics.js";
import type { Waiting } from "../waiting.js";

/** Reads one figure of a run; null if the run lacks it. */
export type Measure = (metrics: Metrics) => number | null;

/** The measures of a whole run. */
export const runMeasures = {
  wait: (metrics) => metrics.wait?.mean ?? null,
  delay: (metrics) => metrics.delay?.mean ?? null,
  evictions: (metrics) => metrics.evictions ?? null,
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

/** The time by which settings are judged. */
export type Criterion = "wait" | "delay";

/** A statistic of all jobs. */
export function overallWaitOf(figure: keyof Waiting, of: Criterion = "wait"): Measure {
  return (metrics) => metrics[of]?.[figure] ?? null;
}

/** A size class by its position in `Metrics.sizes`. Earlier releases may have another there. */
export interface SizeKey {
  readonly name: string;
  readonly index: number;
}

/** A statistic of one size class. */
export function waitOf(
  { name, index }: SizeKey,
  figure: keyof Waiting,
  of: Criterion = "wait",
): Measure {
  return ({ sizes }) => (sizes[index]?.name === name ? (sizes[index][of]?.[figure] ?? null) : null);
}

/** A statistic of one queue. */
export function queueWaitOf(path: string, figure: keyof Waiting, of: Criterion = "wait"): Measure {
  return queueMeasure(path, (queue) => queue[of]?.[figure]);
}

/** Any figure of one queue. */
export function queueMeasure(
  path: string,
  read: (queue: QueueMetrics) => number | undefined,
): Measure {
  return ({ queues }) => {
    const found = queues?.find(({ queue }) => queue === path);
    return (found && read(found)) ?? null;
  };
}

/** The measures of what preemption costs one queue. */
export function costMeasures(
  path: string,
): Record<"evictions" | "lostHours" | "guaranteeWait", Measure> {
  return {
    evictions: queueMeasure(path, (queue) => queue.evictions),
    lostHours: queueMeasure(path, (queue) => queue.lostHours),
    guaranteeWait: queueMeasure(path, (queue) => queue.guaranteeWait?.totalMs),
  };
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
