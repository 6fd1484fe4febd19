import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { GuaranteeWait, JobRecord, RunRecord } from "../../sim/run/run-record.js";
import { hoursOf, sumOf } from "../sums.js";
import { type Waiting, waitingOf } from "../waiting.js";

/** What interruptions cost some jobs. Result files of earlier releases lack these fields. */
export interface PreemptionCost {
  /**
   * The time from submission to end, minus the run time, of the jobs that finished; null if none
   * did.
   */
  readonly delay?: Waiting | null;
  /** How often the jobs were preempted. A gang that is preempted as a whole counts once. */
  readonly evictions?: number;
  /** The resource hours that evictions and failures discarded, rounded to two decimals. */
  readonly lostHours?: number;
  /**
   * How long the queue had a pending job that fitted its unused guarantee. Present for a simulated
   * queue with a guarantee.
   */
  readonly guaranteeWait?: GuaranteeWait;
}

/** The cost for the jobs of one queue, or without `queue` for any jobs of a run. */
export function preemptionCostOf(
  jobs: readonly JobRecord[],
  { unit, guaranteeWaits = {} }: Pick<RunRecord, "unit" | "guaranteeWaits">,
  queue = "",
): PreemptionCost {
  return {
    delay: delaysOf(jobs),
    evictions: sumOf(jobs.map(({ evictions = 0 }) => evictions)),
    lostHours: hoursOf(sumOf(jobs.map(({ lost }) => lost)), unit),
    ...optional(
      "guaranteeWait",
      Object.hasOwn(guaranteeWaits, queue) ? guaranteeWaits[queue] : undefined,
    ),
  };
}

/** The delay of a finished job. A record that does not state one counts as uninterrupted. */
export function delayOf({ delayMs, submittedAt, startedAt, endedAt }: JobRecord): Millis | null {
  return delayMs ?? (startedAt === null || endedAt === null ? null : startedAt - submittedAt);
}

/** Delay statistics; null if no job finished. */
export function delaysOf(jobs: readonly JobRecord[]): Waiting | null {
  return waitingOf(jobs.map(delayOf).filter((delay) => delay !== null));
}

type CostAndWait = PreemptionCost & { readonly wait: Waiting | null };

/** Whether jobs lost time after their start, as when surplus members have to wait. */
export function isDelayed({ delay, wait }: CostAndWait): boolean {
  return (delay?.mean ?? 0) > (wait?.mean ?? Infinity);
}

/** Whether jobs lost anything that their waits do not show. */
export function hasCost(jobs: CostAndWait): boolean {
  const { evictions = 0, lostHours = 0, guaranteeWait } = jobs;
  return evictions + lostHours + (guaranteeWait?.totalMs ?? 0) > 0 || isDelayed(jobs);
}
