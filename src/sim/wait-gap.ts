// Calibration compares the waits that a job log records with the simulated waits of the same jobs.
// If the two means are far apart, the simulation lacks something that the real cluster had.
// `findGapCause` looks in the log for the likely cause, and tries these in order:
//
// 1. The simulated waits are longer, and the log once used more than the simulated nodes have.
// 2. The recorded waits are longer, and the log omits load: GPU requests, or earlier jobs.
// 3. The recorded waits are longer, and jobs waited for a GPU model or for a limit of their user.
// 4. The recorded waits are longer although the cluster was never near full, as if nodes were
//    down or reserved.
//
// A job's excess, or extra waiting, is its recorded wait less its simulated one. For example, if
// one user submitted 5 % of the jobs and has 70 % of all excess, a user limit is likely. The
// thresholds are heuristics: they choose the text of a hint, and affect no schedule.

import type { Millis } from "../core/base/time.js";
import { findTag } from "../core/model/application/tags.js";
import type { QueueConfig } from "../core/model/config.js";
import { renderPercent } from "../query/render-amount.js";
import { findDisplayName } from "./display-names.js";
import { guaranteeTag, maxTag } from "./edits/share-quotas.js";
import { defaultUsers } from "./logs/job-log.js";
import { hasUnrequestedGpus } from "./main-resource.js";
import { plural } from "./row-account.js";
import type { JobRecord, RunRecord } from "./run/run-record.js";
import { listNames } from "./scenario/messages.js";
import { capacityOf, type Job, jobAmount, runTimeOf, type Workload } from "./workload.js";

const minute = 60_000;

/** A job as it ran on the real cluster. */
interface RecordedRun {
  readonly job: Job;
  readonly startAt: Millis;
  readonly endAt: Millis;
  /** Negative if the job waited longer in the simulation. */
  readonly excessMs: Millis;
}

/** Whether two waits differ by at least a minute, and one is at least 1.5 times the other. */
export function areFarApart(a: Millis, b: Millis): boolean {
  return Math.abs(a - b) >= Math.max(minute, Math.min(a, b) / 2);
}

/**
 * Returns the submission time from which recorded and simulated waits are compared; 0 for all jobs.
 * Jobs from before a log's export window waited for load that the log omits, so they are left out,
 * unless they are most of its jobs.
 */
export function calibratedFrom({ jobs, window }: Pick<RunRecord, "jobs" | "window">): Millis {
  const from = window?.from ?? 0;
  return 2 * jobs.filter(({ submittedAt }) => submittedAt < from).length > jobs.length ? 0 : from;
}

/**
 * Returns the note that a log has no recorded waits to check the simulation against. Undefined if
 * the log has waits, or if the workload is not from a log.
 */
export function findCalibrationNote({ rows, jobs, config }: Workload): string | undefined {
  if (rows === undefined || jobs.some((job) => job.recordedWaitMs !== undefined)) return undefined;
  const isLimited = (queue: QueueConfig): boolean =>
    [queue, queue.template].some(
      (each) => each?.max ?? each?.guaranteed ?? each?.maxApplications,
    ) || Boolean(queue.limits?.length || queue.queues?.some(isLimited));
  // A job's tags can also give a quota to the queue that is created for it.
  const hasQuotaTag = ({ tags = {} }: Job): boolean =>
    [maxTag, guaranteeTag, "namespace.resourcemaxapps"].some((name) => findTag(tags, name));
  const note = "The workload has no recorded waits to check these figures against.";
  return config.partitions.some(({ root }) => isLimited(root)) || jobs.some(hasQuotaTag)
    ? note
    : `${note} No quotas or limits were assumed; give any real ones in a queue file.`;
}

/**
 * Returns the likely cause as a clause for people. Undefined if the waits are close or the log
 * shows no cause.
 */
export function findGapCause(
  workload: Workload,
  run: Pick<RunRecord, "jobs" | "window">,
): string | undefined {
  const from = calibratedFrom(run);
  const records = new Map<string, JobRecord>(run.jobs.map((job) => [job.id, job]));
  // `all` has every job with a recorded wait, and gives the peak usage. `runs` has only the jobs
  // whose waits are compared.
  const all: RecordedRun[] = [];
  const runs: RecordedRun[] = [];
  let recordedMs = 0;
  let simulatedMs = 0;
  for (const job of workload.jobs) {
    if (job.recordedWaitMs === undefined) continue;
    const { submittedAt = 0, startedAt = null } = records.get(job.id) ?? {};
    const waitMs = (startedAt ?? submittedAt) - submittedAt;
    const startAt = job.submitAt + job.recordedWaitMs;
    const excessMs = job.recordedWaitMs - waitMs;
    const real = { job, startAt, endAt: startAt + runTimeOf(job), excessMs };
    all.push(real);
    if (startedAt === null || submittedAt < from) continue;
    runs.push(real);
    recordedMs += job.recordedWaitMs;
    simulatedMs += waitMs;
  }
  if (runs.length === 0 || !areFarApart(recordedMs / runs.length, simulatedMs / runs.length))
    return undefined;
  const { resource } = workload;
  // The real cluster's highest usage, as a share of the simulated nodes' capacity.
  const peak = peakOf(all, ({ job }) => jobAmount(job, resource)) / capacityOf(workload);
  const usage = `the log's peak usage is ${renderPercent(peak)} of these nodes' ${resource}`;
  if (simulatedMs > recordedMs)
    return peak > 1.05 ? `missing nodes or oversubscription, since ${usage}` : undefined;
  const cause = findMissingLoad(workload, runs) ?? findConstraint(workload, runs);
  // If the real cluster was at times nearly full, nothing suggests that nodes were unavailable.
  if (peak > 0.8) return cause;
  if (cause !== undefined) return `${cause}; ${usage}`;
  // If the log names no users, user limits cannot be ruled out.
  const limits = runs.every(({ job }) => defaultUsers.has(job.user)) ? "quotas, limits or " : "";
  return `${limits}nodes that were down or reserved, since ${usage}`;
}

function findMissingLoad(workload: Workload, runs: readonly RecordedRun[]): string | undefined {
  if (hasUnrequestedGpus(workload))
    return "GPU requests that the log lacks, since the nodes have GPUs and no job requests one";
  const { windowStartAt = 0 } = workload;
  const share = excessOf(runs.filter(({ job }) => job.submitAt < windowStartAt)) / excessOf(runs);
  if (share < 0.5) return undefined;
  return `load from before the export window, since jobs submitted then have ${renderShare(share)}`;
}

/**
 * Describes a user limit or a GPU model that jobs may have waited for, or returns undefined. If the
 * simulation treats several GPU models as one resource, both are named, because jobs that wait for
 * a scarce model look like those of a user at a limit.
 */
function findConstraint(workload: Workload, runs: readonly RecordedRun[]): string | undefined {
  const { pooledGpuModels: models } = workload;
  const limit = findUserLimit(workload, runs);
  if (models === undefined) return limit;
  return `GPU models${limit ? " or user limits" : ""}, since ${listNames(models)} count as one`;
}

/**
 * Describes the signs of a per-user limit, if there are any: jobs start just as another job of
 * their user ends, or a few users have most of the excess.
 */
function findUserLimit(workload: Workload, runs: readonly RecordedRun[]): string | undefined {
  const byUser = Map.groupBy(runs, ({ job }) => job.user);
  // A default user may stand for many real ones.
  for (const user of defaultUsers) byUser.delete(user);
  const total = excessOf(runs);
  const users = [...byUser]
    .map(([user, own]) => ({
      name: findDisplayName(workload, user) ?? user,
      own,
      share: excessOf(own) / total,
    }))
    .filter(({ share }) => share > 0)
    .sort((a, b) => b.share - a.share);
  const chainedShare = excessOf(users.flatMap(({ own }) => startedAfterAnother(own))) / total;
  if (users[0] !== undefined && chainedShare >= 0.6) {
    const peakJobs = peakOf(users[0].own, () => 1);
    const most = plural(peakJobs, "job");
    return (
      "per-user limits or dependencies, since jobs that started as another job of their user " +
      `ended have ${renderShare(chainedShare)} (${users[0].name} ran at most ${most} at a time)`
    );
  }
  // The top users' share of the excess must also clearly exceed their share of the jobs, since
  // users that submit most jobs would have most of it anyway.
  const top = users.slice(0, 3);
  const share = top.reduce((sum, user) => sum + user.share, 0);
  const jobs = top.reduce((sum, { own }) => sum + own.length, 0);
  if (share < Math.max(0.6, (1.5 * jobs) / runs.length)) return undefined;
  const names = top.map(({ name }) => name).join(", ");
  return `user limits or node requirements, since the jobs of ${names} have ${renderShare(share)}`;
}

/** Returns the runs that started within a minute after one of these runs ended. */
function startedAfterAnother(runs: readonly RecordedRun[]): RecordedRun[] {
  const ends = Float64Array.from(runs, ({ endAt }) => endAt).sort();
  let next = 0;
  return [...runs]
    .sort((a, b) => a.startAt - b.startAt)
    .filter(({ startAt }) => {
      // Starts and ends are both sorted, so ends that are over a minute old can be passed for good.
      while ((ends[next] ?? Infinity) < startAt - minute) next += 1;
      return (ends[next] ?? Infinity) <= startAt;
    });
}

/**
 * Returns the largest total of an amount, such as GPUs, over the runs that overlap. A run that
 * starts just as another one ends does not overlap with it.
 */
export function peakOf<Run extends Pick<RecordedRun, "startAt" | "endAt">>(
  runs: readonly Run[],
  amountIn: (run: Run) => number,
): number {
  const changes = new Map<Millis, number>();
  for (const run of runs) {
    const { startAt, endAt } = run;
    const amount = amountIn(run);
    changes.set(startAt, (changes.get(startAt) ?? 0) + amount);
    changes.set(endAt, (changes.get(endAt) ?? 0) - amount);
  }
  let used = 0;
  let peak = 0;
  // Unlike an array, a Float64Array sorts by number.
  for (const at of Float64Array.from(changes.keys()).sort()) {
    used += changes.get(at) ?? 0;
    peak = Math.max(peak, used);
  }
  return peak;
}

/** Sums the excess of these runs. A job that waited longer in the simulation counts as 0. */
function excessOf(runs: readonly RecordedRun[]): Millis {
  return runs.reduce((sum, { excessMs }) => sum + Math.max(0, excessMs), 0);
}

function renderShare(share: number): string {
  return `${renderPercent(share)} of the extra waiting`;
}
