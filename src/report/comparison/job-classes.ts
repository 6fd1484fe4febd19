import type { Waiting } from "../waiting.js";
import { type Contender, isFromEarlierRelease } from "./contender.js";
import {
  type Criterion,
  type Measure,
  overallWaitOf,
  queueWaitOf,
  type SizeKey,
  waitOf,
} from "./measures.js";

/** Jobs that are compared together: all jobs, those of one size range, or those of one queue. */
export interface JobClass {
  readonly name: string;
  readonly kind: "all" | "size" | "queue";
  /** A statistic of their delay or wait. */
  readonly measure: Measure;
}

/**
 * Returns the time by which settings are judged. That is the delay, but it is called wait where the
 * two are equal, as without interruptions. Results of earlier releases have only the wait.
 */
export function criterionOf(contenders: readonly Contender[]): Criterion {
  const runs = contenders.flatMap(({ runs }) => runs);
  if (runs.some(isFromEarlierRelease)) return "wait";
  return runs.some(({ delay, wait }) => delay?.mean !== wait?.mean) ? "delay" : "wait";
}

/** The class of all jobs. */
export function allJobsIn(
  contenders: readonly Contender[],
  figure: keyof Waiting = "mean",
): JobClass {
  return { name: "all jobs", kind: "all", measure: overallWaitOf(figure, criterionOf(contenders)) };
}

/** A queue's path as its log spells it. */
export function queueNameIn(contenders: readonly Contender[], path: string): string {
  const named = contenders.map(({ runs }) => runs[0]?.queues?.find(({ queue }) => queue === path));
  return named.find((queue) => queue?.displayName)?.displayName ?? path;
}

/** The size classes in which a job started; none if the runs have different bounds. */
export function sizesIn(contenders: readonly Contender[]): SizeKey[] {
  const runs = contenders.flatMap(({ runs }) => runs);
  // The earliest releases counted jobs without the resource in the first class.
  const hasEarlier = runs.some(isFromEarlierRelease);
  const bounds = runs.map(({ sizes }) =>
    sizes.map(({ name }) => name).filter((name) => hasEarlier || !name.startsWith("without ")),
  );
  if (new Set(bounds.map(String)).size > 1) return [];
  return (runs[0]?.sizes ?? [])
    .map(({ name }, index) => ({ name, index }))
    .filter((size) => runs.some((run) => waitOf(size, "mean")(run) !== null));
}

/** The paths of all queues that had a job, in ascending order. */
export function queuesIn(contenders: readonly Contender[]): string[] {
  const queues = contenders.flatMap(({ runs }) => runs.flatMap(({ queues = [] }) => queues));
  return [...new Set(queues.map(({ queue }) => queue))].filter((path) => path !== "").sort();
}

/** All jobs, each size class and each queue. A lone size or queue would only repeat the first. */
export function jobClassesIn(
  contenders: readonly Contender[],
  figure: keyof Waiting = "mean",
): JobClass[] {
  const criterion = criterionOf(contenders);
  const sizes = sizesIn(contenders).map(
    (size): JobClass => ({
      name: `jobs ${size.name}`,
      kind: "size",
      measure: waitOf(size, figure, criterion),
    }),
  );
  const queues = queuesIn(contenders).map(
    (path): JobClass => ({
      name: `queue ${queueNameIn(contenders, path)}`,
      kind: "queue",
      measure: queueWaitOf(path, figure, criterion),
    }),
  );
  return [
    allJobsIn(contenders, figure),
    ...[sizes, queues].filter(({ length }) => length > 1).flat(),
  ];
}
