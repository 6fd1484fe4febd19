import type { Millis } from "../core/base/time.js";
import type { RunRecord, Usage } from "../sim/run/run-record.js";

/** How the capacity was used. Fractions go from 0 to 1, rounded to four decimals. */
export interface Utilisation {
  /** From the first submission to the end of the last member. */
  readonly makespan: Millis;
  /** The fraction that ran jobs, over the makespan. */
  readonly busy: number;
  /** The fraction allocated but idle: placeholders, and members waiting for their gang. */
  readonly reserved: number;
  /**
   * The fraction that ran jobs between the first and the last submission; null if all jobs arrived
   * at once.
   */
  readonly busyWhileSubmitting: number | null;
}

/** Computes the utilisation of a run. An empty period gives zeros. */
export function utilisationOf(
  run: Pick<RunRecord, "makespan" | "usage" | "usageWhileSubmitting">,
): Utilisation {
  const { makespan, usage, usageWhileSubmitting: early } = run;
  return {
    makespan,
    busy: partOf(usage, usage.worked),
    reserved: partOf(usage, usage.reserved),
    busyWhileSubmitting: early === null ? null : partOf(early, early.worked),
  };
}

function partOf({ capacity }: Usage, amount: number): number {
  return capacity <= 0 ? 0 : Math.round((10_000 * amount) / capacity) / 10_000;
}
