import type { Metrics } from "../metrics/metrics.js";
import { sumOf } from "../sums.js";
import { type Difference, differenceOf } from "./difference.js";
import { jobsDone, type Measure } from "./measures.js";

/** What came of some settings. */
export interface Contender {
  readonly settings: string;
  /** By seed, ascending; at least one. */
  readonly runs: readonly Metrics[];
}

/**
 * Those under which the fewest jobs are left undone: refused, or never at their end. Only they can
 * win, as whoever serves fewer jobs serves these sooner.
 */
export function eligibleOf(contenders: readonly Contender[]): readonly Contender[] {
  const done = contenders.map((contender) => meanOf(contender, jobsDone) ?? 0);
  const most = Math.max(...done);
  return contenders.filter((_, index) => done[index] === most);
}

/** The mean of a measure over all runs that have it; null where none has. */
export function meanOf({ runs }: Contender, measure: Measure): number | null {
  const values = runs.flatMap((run) => measure(run) ?? []);
  return values.length === 0 ? null : sumOf(values) / values.length;
}

/** Whether it matters for a run which seed it has: a log without delays draws nothing. */
export function variesBySeed({ runs }: Contender): boolean {
  const known = variation.get(runs) ?? new Set(runs.map((run) => JSON.stringify(run))).size > 1;
  variation.set(runs, known);
  return known;
}

/** Cached because it is needed for every measure of every queue. */
const variation = new WeakMap<Contender["runs"], boolean>();

/**
 * How a measure differs from that of others, seed by seed; null where nothing can be compared.
 * Seeds that change nothing are one.
 */
export function differenceTo(
  other: Contender,
  one: Contender,
  measure: Measure,
): Difference | null {
  const runs = variesBySeed(one) || variesBySeed(other) ? one.runs : one.runs.slice(0, 1);
  const pairs = runs.flatMap((run, place) => {
    const rival = other.runs[place];
    const [value, base] = [measure(run), rival === undefined ? null : measure(rival)];
    return value === null || base === null ? [] : [value - base];
  });
  return pairs.length === 0 ? null : differenceOf(pairs);
}
