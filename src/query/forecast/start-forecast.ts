import type { Millis } from "../../core/base/time.js";
import { defaultPartition } from "../../core/model/partition/partition.js";
import type { Question } from "../explain.js";

/** When a waiting job is likely to start, or why that is unknown. */
export type StartForecast = {
  /** The job already runs with its minimum, and this is the forecast for its surplus members. */
  readonly isSurplus?: true;
} & (
  | {
      /** The likely time of the start, in ms. */
      readonly likelyAt: Millis;
      /** Most jobs start between these two times, in ms. Neither is a bound. */
      readonly range: readonly [fromAt: Millis, toAt: Millis];
    }
  | {
      /** Null if there is no forecast. `reason` then says why. */
      readonly likelyAt: null;
      /**
       * Why the job has no likely start:
       * - `unknown-run-times`: it waits for work that has neither a limit nor a run history.
       * - `never`: it does not start even after all other work has ended.
       * - `timeout`: its asks are dropped before it starts.
       * - `not-reached`: the forecast has not got that far within its budget.
       */
      readonly reason: "unknown-run-times" | "never" | "timeout" | "not-reached";
    }
);

/** Why a job has no likely start. */
export type NoStartReason = Extract<StartForecast, { likelyAt: null }>["reason"];

/** The answer for a job that a forecast has yet to reach. */
export const notReached: StartForecast = Object.freeze({ likelyAt: null, reason: "not-reached" });

/** The answers of one forecast. */
export class Starts {
  private readonly byJob = new Map<string, StartForecast>();

  /** @param now  the time from which it looks ahead */
  constructor(readonly now: Millis) {}

  /** Returns a job's answer; undefined if it was not waiting, or not asked about. */
  of(job: Question): StartForecast | undefined {
    return this.byJob.get(jobKeyOf(job));
  }

  set(job: Question & { readonly isSurplus?: boolean }, start: StartForecast): void {
    const isMarked = job.isSurplus && start !== notReached;
    this.byJob.set(jobKeyOf(job), Object.freeze(isMarked ? { ...start, isSurplus: true } : start));
  }
}

/** Identifies an application among all partitions. */
export function jobKeyOf({ partitionName, applicationID }: Question): string {
  return JSON.stringify([partitionName || defaultPartition, applicationID]);
}

/** A short wait is uncertain by minutes, so this is added to it before it is scaled. */
const slackMs = 300_000;

/**
 * A start with its range. Errors grow with the wait, so the range is a factor to either side.
 *
 * @param hasLimits  most of the work before it has run-time limits, which make it more predictable
 */
export function likelyStart(now: Millis, likelyAt: Millis, hasLimits: boolean): StartForecast {
  // docs/guides/start-times.md shows how often real starts fall within these factors.
  const factor = hasLimits ? 3 : 6;
  const scaled = (by: number): Millis =>
    now + Math.max(0, Math.round((likelyAt - now + slackMs) * by) - slackMs);
  return { likelyAt, range: Object.freeze([scaled(1 / factor), scaled(factor)]) };
}
