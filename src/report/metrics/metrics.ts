import { optional } from "../../core/base/optional.js";
import { compare } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import { findDisplayName } from "../../sim/display-names.js";
import type { JobRecord, RunRecord, WaitCauses } from "../../sim/run/run-record.js";
import { calibratedFrom } from "../../sim/wait-gap.js";
import { type Sample, samplesIn, timeAverage } from "../sample.js";
import { roundRatio, sumOf } from "../sums.js";
import { type Utilisation, utilisationOf } from "../utilisation.js";
import { type Waiting, waitingOf } from "../waiting.js";
import { type Calibration, calibrationOf } from "./calibration.js";
import type { DomainUse } from "./domain-counter.js";
import { type Fairness, fairnessOf } from "./fairness.js";
import { delayOf, type PreemptionCost, preemptionCostOf } from "./preemption-cost.js";
import { byQueue, type SizeClass, sizeClassesOf, waitsOf } from "./size-classes.js";
import { findLimitedUser, totalCausesOf } from "./wait-split.js";

/** The figures of one leaf queue. */
export interface QueueMetrics extends PreemptionCost, WaitCauses {
  readonly queue: string;
  /** The path as the log spells it, if that differs. */
  readonly displayName?: string;
  /** The number of jobs that finished. */
  readonly done?: number;
  readonly jobs: number;
  /** Present if the log records waits. */
  readonly calibration?: Calibration;
  readonly wait: Waiting | null;
  /** The user who waited longest for a user or group limit, if any did. */
  readonly limitedUser?: string;
}

/** The quality metrics of a run. Fractions go from 0 to 1, rounded to four decimals. */
export interface Metrics extends PreemptionCost, WaitCauses {
  readonly jobs: number;
  readonly rejected: number;
  readonly unfinished: number;
  /** Over all jobs that started; null if none did. */
  readonly wait: Waiting | null;
  readonly sizes: readonly SizeClass[];
  /** Ascending by path. Absent in result files of earlier releases. */
  readonly queues?: readonly QueueMetrics[];
  /** Present if the log records waits. */
  readonly calibration?: Calibration;
  /** Why recorded and simulated waits are far apart, if they are and the log shows it. */
  readonly gapCause?: string;
  /** Present for a log without recorded waits: says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  /** Domains per gang at each topology level; measured by `ganger compare`. */
  readonly domains?: readonly DomainUse[];
  /** Mean bounded slowdown: (delay + run time) / max(run time, 10 s), at least 1. */
  readonly slowdown: number | null;
  readonly utilisation: Utilisation;
  /** The mean fraction of the capacity that was free on nodes where no pending ask fitted. */
  readonly stranded: number;
  readonly fairness: Fairness;
  /** Jobs that never ran, or waited for over a day and over ten times as long as they ran. */
  readonly starved: number;
  /** The fraction of all work that was interrupted and discarded. */
  readonly lost: number;
  /** Gangs that lost a running member to eviction, node loss or failure. */
  readonly gangsBroken: number;
  /** Attempts that ended by placeholder timeout. */
  readonly gangsTimedOut: number;
}

/** Computes the metrics of a run from its record and samples. */
export function metricsOf(run: RunRecord, samples: readonly Sample[]): Metrics {
  const { jobs, period } = run;
  const windowStartAt = calibratedFrom(run);
  const counted = period ? samplesIn(samples, period) : samples;
  const slowdowns = jobs.flatMap(slowdownOf);
  const lost = sumOf(jobs.map((job) => job.lost));
  const worked = sumOf(jobs.map((job) => job.worked));
  return {
    jobs: jobs.length,
    rejected: jobs.filter(({ outcome }) => outcome === "rejected").length,
    unfinished: jobs.filter(({ outcome }) => outcome === "unfinished").length,
    wait: waitingOf(waitsOf(jobs)),
    ...totalCausesOf(jobs),
    ...preemptionCostOf(jobs, run),
    sizes: sizeClassesOf(run),
    queues: [...byQueue(jobs)]
      .sort(([a], [b]) => compare(a, b))
      .map(([queue, own]) => ({
        queue,
        ...optional("displayName", findDisplayName(run, queue)),
        jobs: own.length,
        done: own.filter(({ outcome }) => outcome === "done").length,
        wait: waitingOf(waitsOf(own)),
        ...totalCausesOf(own),
        ...optional("limitedUser", findLimitedUser(own, run)),
        ...preemptionCostOf(own, run, queue),
        ...optional("calibration", calibrationOf(own, windowStartAt)),
      })),
    ...optional("calibration", calibrationOf(jobs, windowStartAt)),
    ...optional("calibrationNote", run.calibrationNote),
    ...optional("gapCause", run.gapCause),
    slowdown: slowdowns.length === 0 ? null : roundRatio(sumOf(slowdowns) / slowdowns.length),
    utilisation: utilisationOf(run),
    stranded: strandedOf(counted),
    fairness: fairnessOf(counted),
    starved: jobs.filter(isStarved).length,
    lost: lost === 0 ? 0 : roundRatio(lost / (lost + worked)),
    gangsBroken: jobs.filter(({ gang, broken }) => gang && broken > 0).length,
    gangsTimedOut: sumOf(jobs.map(({ timeouts }) => timeouts)),
  };
}

const second: Millis = 1000;
const day: Millis = 86_400 * second;

function slowdownOf(job: JobRecord): number[] {
  const { submittedAt, endedAt } = job;
  const delay = delayOf(job);
  if (delay === null || endedAt === null) return [];
  const runTimeMs = Math.max(10 * second, endedAt - submittedAt - delay);
  return [Math.max(1, (endedAt - submittedAt) / runTimeMs)];
}

/** Rejected jobs do not count as starved. */
function isStarved({ outcome, submittedAt, startedAt, endedAt }: JobRecord): boolean {
  if (outcome === "rejected") return false;
  if (startedAt === null) return true;
  const waited = startedAt - submittedAt;
  return waited > day && waited > 10 * ((endedAt ?? startedAt) - startedAt);
}

function strandedOf(samples: readonly Sample[]): number {
  const mean = timeAverage(samples, ({ stranded, capacity }) => stranded / Math.max(1, capacity));
  return roundRatio(mean ?? 0);
}
