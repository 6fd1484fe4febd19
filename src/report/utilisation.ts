import type { Millis } from "../core/base/time.js";
import type { RunRecord, Usage, WindowUsage } from "../sim/run/run-record.js";
import { renderShortDuration } from "./short-duration.js";

/** How the capacity was used. Fractions go from 0 to 1, rounded to four decimals. */
export interface Utilisation {
  /** The time from the first submission to the end of the last finished job, in ms. */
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
  /**
   * The utilisation in the part of a log that is complete. Present if the workload has a period,
   * several Slurm partitions, or jobs from before its export window, and the cluster's size is
   * fixed.
   */
  readonly window?: WindowUsage;
}

/** The most telling fraction: in a log's window, else during arrivals, else over the makespan. */
export function headlineOf({ window, busyWhileSubmitting, busy }: Utilisation): number {
  return window?.busy ?? busyWhileSubmitting ?? busy;
}

/** The measured period: `from 2026-03-02 00:00 to 2026-03-30 00:00`, or `from 2.0 d to 30 d`. */
export function renderPeriod({
  from,
  to,
  calendarStartAt,
}: Pick<WindowUsage, "from" | "to" | "calendarStartAt">): string {
  // A period of a few minutes needs its seconds.
  const length = to - from < 600_000 ? 19 : 16;
  const render = (at: Millis): string =>
    calendarStartAt === undefined
      ? renderShortDuration(at)
      : (new Date(calendarStartAt + at).toJSON()?.slice(0, length).replace("T", " ") ?? "?");
  return `from ${render(from)} to ${render(to)}`;
}

/** Computes the utilisation of a run. An empty period gives zeros. */
export function utilisationOf(
  run: Pick<RunRecord, "makespan" | "usage" | "usageWhileSubmitting" | "window">,
): Utilisation {
  const { makespan, usage, usageWhileSubmitting: early } = run;
  return {
    makespan,
    busy: partOf(usage, usage.worked),
    reserved: partOf(usage, usage.reserved),
    busyWhileSubmitting: early === null ? null : partOf(early, early.worked),
    ...(run.window && { window: run.window }),
  };
}

function partOf({ capacity }: Usage, amount: number): number {
  return capacity <= 0 ? 0 : Math.round((10_000 * amount) / capacity) / 10_000;
}
