// Computes the figures by which `ganger compare` judges a run. They are plain data, which is also
// saved in result files. Files of earlier releases lack some fields, which are therefore optional.
//
// Most figures come from the record of each job. Stranded capacity and fairness describe the
// cluster over time, so they come from samples.
//
// A job's wait ends with its first start, while its delay includes later waits and repeated work.
// For example, a job of 60 minutes waits 10, is preempted, and ends 100 minutes after its
// submission. Its wait is 10 minutes, its delay 40, and its slowdown 100 / 60.

import { optional } from "../../core/base/optional.js";
import { compare } from "../../core/base/order.js";
import { findDisplayName } from "../../sim/display-names.js";
import type { JobRecord, RunRecord, WaitCauses } from "../../sim/run/run-record.js";
import { calibratedFrom } from "../../sim/wait-gap.js";
import { type Sample, samplesIn, timeAverage } from "../sample.js";
import { day, second } from "../short-duration.js";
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
  /** The path of the queue. */
  readonly queue: string;
  /** The path as the log spells it, if that differs. */
  readonly displayName?: string;
  /** The number of jobs that finished. */
  readonly done?: number;
  /** The number of jobs in the queue, whatever their outcome. */
  readonly jobs: number;
  /** The recorded and the simulated waits of the same jobs. Present if the log records waits. */
  readonly calibration?: Calibration;
  /** The waits of the jobs that started; null if none did. */
  readonly wait: Waiting | null;
  /** The user whose jobs waited longest in total for a user or group limit, if any did. */
  readonly limitedUser?: string;
}

/** The quality metrics of a run. Fractions go from 0 to 1, rounded to four decimals. */
export interface Metrics extends PreemptionCost, WaitCauses {
  /** The number of jobs, whatever their outcome. */
  readonly jobs: number;
  /** The number of jobs that the scheduler refused. */
  readonly rejected: number;
  /** The number of jobs that used up their attempts, or had not finished when the run ended. */
  readonly unfinished: number;
  /** The waits of all jobs that started; null if none did. */
  readonly wait: Waiting | null;
  /** The waits of the jobs by class of size, from the smallest to the largest. */
  readonly sizes: readonly SizeClass[];
  /** The figures of each queue, in order of path. Absent in result files of earlier releases. */
  readonly queues?: readonly QueueMetrics[];
  /** The recorded and the simulated waits of the same jobs. Present if the log records waits. */
  readonly calibration?: Calibration;
  /** Why recorded and simulated waits are far apart, if they are and the log shows it. */
  readonly gapCause?: string;
  /** For a log without recorded waits: a note that says so, and whether quotas were assumed. */
  readonly calibrationNote?: string;
  /** How many topology domains a gang spans. Only `ganger compare` measures it. */
  readonly domains?: readonly DomainUse[];
  /**
   * The mean bounded slowdown of the jobs that finished: (delay + run time) / max(run time, 10 s),
   * and at least 1 for each job. Null if no job finished.
   */
  readonly slowdown: number | null;
  /** How much of the cluster's capacity was used. */
  readonly utilisation: Utilisation;
  /** The mean fraction of the capacity that was free on nodes where no pending pod fitted. */
  readonly stranded: number;
  /** How evenly the queues got their fair shares while jobs waited. */
  readonly fairness: Fairness;
  /**
   * The number of jobs that never ran, or waited for over a day and over ten times as long as they
   * ran. Rejected jobs do not count.
   */
  readonly starved: number;
  /** The fraction of all work that was interrupted and discarded. */
  readonly lost: number;
  /** The number of gangs that lost a placed member to eviction, node loss or failure. */
  readonly gangsBroken: number;
  /** The number of submissions of gangs that reached the placeholder timeout. */
  readonly gangsTimedOut: number;
}

/** Computes the metrics of a run from its record and samples. */
export function metricsOf(run: RunRecord, samples: readonly Sample[]): Metrics {
  const { jobs, period } = run;
  const windowStartAt = calibratedFrom(run);
  // `jobs` is already cut to the period, but `samples` is not.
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

function slowdownOf(job: JobRecord): number[] {
  const { submittedAt, endedAt } = job;
  const delay = delayOf(job);
  if (delay === null || endedAt === null) return [];
  // The bound of 10 s keeps very short jobs from dominating the mean.
  const runTimeMs = Math.max(10 * second, endedAt - submittedAt - delay);
  return [Math.max(1, (endedAt - submittedAt) / runTimeMs)];
}

/** Whether a job counts for `Metrics.starved`. One that never ended has a run time of 0 here. */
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
