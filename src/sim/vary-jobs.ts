import type { Millis } from "../core/base/time.js";
import { Random } from "./random.js";
import type { Job, MemberPlan, Workload } from "./workload.js";

const longestDelayMs: Millis = 300_000;
const runTimeSpread = 0.001;

/**
 * Returns a slightly different copy of a workload. Schedules are sensitive to the order of nearby
 * events, so a comparison needs several copies to tell the effect of a setting from luck.
 *
 * Each submission is delayed by up to 5 minutes (at most 1 % of the arrival period and 10 % of the
 * mean run time), and run times change by up to 0.1 %. Simultaneous submissions move together.
 *
 * @param seed  equal seeds change a job of the same id in the same way
 */
export function perturb(workload: Workload, seed: number): Workload {
  const maxDelayMs = maxDelayOf(workload.jobs);
  const delays = new Map<Millis, Millis>();
  const jobs = workload.jobs.map((job): Job => {
    const random = new Random(seedFor(job.id, seed));
    const factor = 1 + runTimeSpread * (2 * random.part() - 1);
    const delay = delays.get(job.submitAt) ?? random.within({ min: 0, max: maxDelayMs });
    delays.set(job.submitAt, delay);
    const groups = job.groups.map((group) => stretch(group, factor, job.runTimeLimitMs));
    return { ...job, submitAt: job.submitAt + delay, groups };
  });
  return { ...workload, jobs };
}

/** Multiplies the arrival rate by `factor`. The log's calendar dates no longer apply. */
export function scaleLoad({ calendarStartAt: _, ...workload }: Workload, factor: number): Workload {
  const jobs = workload.jobs.map((job) => ({
    ...job,
    submitAt: Math.round(job.submitAt / factor),
  }));
  const { windowStartAt: at } = workload;
  return { ...workload, jobs, ...(at !== undefined && { windowStartAt: Math.round(at / factor) }) };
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

/** A job that finished within its run-time limit still does. */
function stretch(group: MemberPlan, factor: number, limitMs: Millis = 0): MemberPlan {
  const stretched = Math.round(group.runsForMs * factor);
  const runsForMs = group.runsForMs <= limitMs ? Math.min(stretched, limitMs) : stretched;
  return { ...group, runsForMs };
}

/** FNV-1a of the id, so that a setting which skips one job does not change the other draws. */
function seedFor(id: string, seed: number): number {
  let hash = new Random(seed).next();
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193);
  return hash;
}
