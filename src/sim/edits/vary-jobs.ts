// Makes changed copies of a workload, in which the jobs arrive faster or slower, or their times
// have a little seeded noise.
//
// A *chain* is a series of jobs that a user submitted each as the one before it ended. Noise must
// not make them overlap. For example, if A ends at 10:00 and B is submitted at 10:01, delaying A by
// 4 minutes and B by 1 would make B wait for A. So B gets the delay of A.

import type { Millis } from "../../core/base/time.js";
import { defaultUsers } from "../logs/job-log.js";
import { Random } from "../random.js";
import { type Job, type MemberPlan, runTimeOf, type Workload } from "../workload.js";

/** The longest delay of a submission, in any workload. */
const longestDelayMs: Millis = 300_000;
/** The largest relative change of a run time, in either direction. */
const runTimeSpread = 0.001;

interface Shift {
  readonly job: Job;
  /** Its end in the log, or without a wait if the log records none. */
  readonly endAt: Millis;
  /** How much later it is submitted. */
  delayMs: Millis;
  /** What its run time is multiplied by. */
  factor: number;
}

/**
 * Returns a slightly different copy of a workload. Schedules are sensitive to the order of nearby
 * events, so a comparison needs several copies to tell the effect of a setting from luck.
 *
 * Each submission is delayed by up to 5 minutes (at most 1 % of the arrival period and 10 % of the
 * mean run time), and run times change by up to 0.1 %. Simultaneous submissions move together,
 * and so does a chain of jobs that a user submitted each as the last one ended.
 *
 * @param seed  equal seeds change a job of the same id in the same way
 */
export function perturb(workload: Workload, seed: number): Workload {
  const maxDelayMs = maxDelayOf(workload.jobs);
  const delays = new Map<Millis, Millis>();
  const shifts = workload.jobs.map((job): Shift => {
    const random = new Random(seedFor(job.id, seed));
    const factor = 1 + runTimeSpread * (2 * random.part() - 1);
    const delayMs = delays.getOrInsertComputed(job.submitAt, () =>
      random.within({ min: 0, max: maxDelayMs }),
    );
    const endAt = job.submitAt + (job.recordedWaitMs ?? 0) + runTimeOf(job);
    return { job, endAt, delayMs, factor };
  });
  const byUser = Map.groupBy(shifts, ({ job }) => job.user);
  for (const [user, own] of byUser) keepChains(own, maxDelayMs, defaultUsers.has(user));
  const jobs = shifts.map(({ job, delayMs, factor }): Job => {
    const groups = job.groups.map((group) => stretch(group, factor, job.runTimeLimitMs));
    return { ...job, submitAt: job.submitAt + delayMs, groups };
  });
  return { ...workload, jobs };
}

/**
 * Corrects the `delayMs` and `factor` of one user's jobs in place, so that a job which was
 * submitted just after another had ended still comes after it.
 *
 * @param isAnonymous  the jobs may be those of many users, so each end continues only one chain;
 *   otherwise all jobs of a busy log would move as one
 */
function keepChains(shifts: Shift[], maxDelayMs: Millis, isAnonymous: boolean): void {
  // The most that a job's run time can grow.
  const spreadOf = ({ job }: Shift): Millis => Math.ceil(runTimeSpread * runTimeOf(job));
  const newEndOf = ({ job, endAt, delayMs, factor }: Shift): Millis =>
    endAt + delayMs + (factor - 1) * runTimeOf(job);
  // The jobs that have not ended by the present submission, including those not yet submitted. The
  // earliest end is last, where `pop` takes it.
  const running = [...shifts].sort((a, b) => b.endAt - a.endAt);
  // The jobs that a chain can continue from. For a named user, the last has the latest new end.
  const ended: Shift[] = [];
  let previous: Shift | undefined;
  for (const shift of shifts.sort((a, b) => a.job.submitAt - b.job.submitAt)) {
    const { submitAt } = shift.job;
    for (let next = running.at(-1); next && next.endAt <= submitAt; next = running.at(-1)) {
      running.pop();
      // This job ended so shortly before the submission that a longer run time could make the two
      // overlap even with equal delays. So it keeps its run time.
      if (next.endAt + spreadOf(next) > submitAt) next.factor = 1;
      const last = ended.at(-1);
      if (isAnonymous || !last || newEndOf(next) > newEndOf(last)) ended.push(next);
    }
    const before = isAnonymous ? ended.pop() : ended.at(-1);
    // The job takes the delay of `before` only if `before`, with the longest delay and run time,
    // could end after this submission.
    if (previous?.job.submitAt === submitAt) shift.delayMs = previous.delayMs;
    else if (before && before.endAt + spreadOf(before) + maxDelayMs > submitAt) {
      shift.delayMs = before.delayMs;
    }
    previous = shift;
  }
}

/** Multiplies the arrival rate by `factor`. The log's calendar dates no longer apply. */
export function scaleLoad({ calendarStartAt: _, ...workload }: Workload, factor: number): Workload {
  const scale = (at: Millis): Millis => Math.round(at / factor);
  const { windowStartAt: at, period } = workload;
  return {
    ...workload,
    jobs: workload.jobs.map((job) => ({ ...job, submitAt: scale(job.submitAt) })),
    ...(at !== undefined && { windowStartAt: scale(at) }),
    ...(period && { period: { ...period, from: scale(period.from), to: scale(period.to) } }),
  };
}

/** The time from the first submission to the last. */
export function arrivalPeriodOf(jobs: readonly Job[]): Millis {
  const { first, last } = arrivalsOf(jobs);
  return Math.max(0, last - first);
}

/** The times of the first and the last submission. */
export function arrivalsOf(jobs: readonly Job[]): { first: Millis; last: Millis } {
  let [first, last] = [Number.POSITIVE_INFINITY, 0];
  for (const { submitAt } of jobs) {
    first = Math.min(first, submitAt);
    last = Math.max(last, submitAt);
  }
  return { first, last };
}

function maxDelayOf(jobs: readonly Job[]): Millis {
  const total = jobs.reduce((sum, { groups }) => sum + (groups[0]?.runsForMs ?? 0), 0);
  return Math.floor(
    Math.min(longestDelayMs, arrivalPeriodOf(jobs) / 100, total / jobs.length / 10),
  );
}

/** Multiplies a group's run time by `factor`. A job that finished within its limit still does. */
function stretch(group: MemberPlan, factor: number, limitMs: Millis = 0): MemberPlan {
  const stretched = Math.round(group.runsForMs * factor);
  // A job without a limit has `limitMs` 0, and is treated like one that exceeded it: it is not
  // capped.
  const runsForMs = group.runsForMs <= limitMs ? Math.min(stretched, limitMs) : stretched;
  return { ...group, runsForMs };
}

/**
 * Returns a job's own seed, the FNV-1a hash of its id, so that a setting which skips one job does
 * not change the draws of the others.
 */
function seedFor(id: string, seed: number): number {
  let hash = new Random(seed).next();
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193);
  return hash;
}
