import type { Metrics } from "../metrics/metrics.js";
import { sumOf } from "../sums.js";
import { type Difference, differenceOf } from "./difference.js";
import { jobsDone, type Measure } from "./measures.js";

/** The runs of one setting. */
export interface Contender {
  /** The name of the setting, such as `sort=fifo`. */
  readonly settings: string;
  /** The nodes that the settings add or remove. */
  readonly nodeChange?: string;
  /** The metrics of each run, in ascending order of seed. There is at least one. */
  readonly runs: readonly Metrics[];
  /** The runs of the workload as it was logged, if the others are perturbed. */
  readonly exactRuns?: readonly Metrics[];
}

/**
 * The settings that finish the most jobs. Only these are ranked, since dropping jobs shortens the
 * waits of the rest.
 */
export function eligibleOf(contenders: readonly Contender[]): readonly Contender[] {
  const done = contenders.map((contender) => meanOf(contender, jobsDone) ?? 0);
  const most = Math.max(...done);
  return contenders.filter((_, index) => done[index] === most);
}

/** Whether a run is from a release that measured neither delays nor a log's export window. */
export function isFromEarlierRelease({ delay }: Metrics): boolean {
  return delay === undefined;
}

/** The mean of a measure over the runs that have it; null if none does. */
export function meanOf({ runs }: Contender, measure: Measure): number | null {
  const values = runs.flatMap((run) => measure(run) ?? []);
  return values.length === 0 ? null : sumOf(values) / values.length;
}

/** Whether any two seeds give different results. */
export function variesBySeed({ runs }: Contender): boolean {
  return variation.getOrInsertComputed(
    runs,
    () => new Set(runs.map((run) => JSON.stringify(run))).size > 1,
  );
}

/** Caches `variesBySeed`, which is needed for every measure of every queue. */
const variation = new WeakMap<Contender["runs"], boolean>();

/**
 * The paired difference `one - other`; null without any pair. Identical runs count as a single
 * observation.
 */
export function differenceTo(
  other: Contender,
  one: Contender,
  measure: Measure,
): Difference | null {
  const runs = variesBySeed(one) || variesBySeed(other) ? one.runs : one.runs.slice(0, 1);
  const pairs = runs.flatMap((run, index) => {
    const paired = other.runs[index];
    const [value, base] = [measure(run), paired === undefined ? null : measure(paired)];
    return value === null || base === null ? [] : [value - base];
  });
  return pairs.length === 0 ? null : differenceOf(pairs);
}
