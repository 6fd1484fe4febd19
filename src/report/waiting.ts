import type { Millis } from "../core/base/time.js";

/** Wait statistics, in ms. */
export interface Waiting {
  /** The mean, rounded to whole ms. */
  readonly mean: Millis;
  /** The median, in ms. */
  readonly p50: Millis;
  /** The 95th percentile by nearest rank, in ms. */
  readonly p95: Millis;
  /** The longest, in ms. */
  readonly max: Millis;
}

/** Summarises waits. Null for an empty list. */
export function waitingOf(waits: readonly Millis[]): Waiting | null {
  if (waits.length === 0) return null;
  const sorted = Float64Array.from(waits).sort();
  const sum = sorted.reduce((total, wait) => total + wait, 0);
  return {
    mean: Math.round(sum / sorted.length),
    p50: percentile(sorted, 50),
    p95: percentile(sorted, 95),
    max: sorted.at(-1) ?? 0,
  };
}

/** The nearest-rank percentile of sorted values; 0 if there are none. */
export function percentile(sorted: ArrayLike<number>, percent: number): number {
  const rank = Math.ceil((percent * sorted.length) / 100);
  return sorted[Math.max(0, rank - 1)] ?? 0;
}
