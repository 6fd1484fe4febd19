import type { Contender } from "./contender.js";
import { type Measure, queueWaitOf, runMeasures, waitOf } from "./measures.js";

/** Jobs whose waits are compared together. */
export interface JobClass {
  readonly name: string;
  readonly meanWait: Measure;
}

/** The whole workload. */
export const allJobs: JobClass = { name: "all jobs", meanWait: runMeasures.wait };

/** The size classes in which a job started, each with its index in `Metrics.sizes`. */
export function sizesIn(contenders: readonly Contender[]): { name: string; index: number }[] {
  const runs = contenders.flatMap(({ runs }) => runs);
  return (runs[0]?.sizes ?? [])
    .map(({ name }, index) => ({ name, index }))
    .filter(({ index }) => runs.some((run) => waitOf(index, "mean")(run) !== null));
}

/** The paths of all queues that had a job, in ascending order. */
export function queuesIn(contenders: readonly Contender[]): string[] {
  const queues = contenders.flatMap(({ runs }) => runs.flatMap(({ queues = [] }) => queues));
  return [...new Set(queues.map(({ queue }) => queue))].filter((path) => path !== "").sort();
}

/** All jobs, each size class and each queue. A lone size or queue would only repeat the first. */
export function jobClassesIn(contenders: readonly Contender[]): JobClass[] {
  const sizes = sizesIn(contenders).map(({ name, index }) => ({
    name: `jobs ${name}`,
    meanWait: waitOf(index, "mean"),
  }));
  const queues = queuesIn(contenders).map((path) => ({
    name: `queue ${path}`,
    meanWait: queueWaitOf(path, "mean"),
  }));
  return [allJobs, ...[sizes, queues].filter(({ length }) => length > 1).flat()];
}
