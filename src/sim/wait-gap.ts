import type { Millis } from "../core/base/time.js";
import { findTag } from "../core/model/application/tags.js";
import type { QueueConfig } from "../core/model/config.js";
import { amountOf } from "../core/model/resources/resources.js";
import { renderPercent } from "../query/render-amount.js";
import { findDisplayName } from "./display-names.js";
import { guaranteeTag, maxTag } from "./edits/share-quotas.js";
import { defaultUsers } from "./logs/job-log.js";
import { hasUnrequestedGpus } from "./main-resource.js";
import { plural } from "./row-account.js";
import type { JobRecord, RunRecord } from "./run/run-record.js";
import { listNames } from "./scenario/messages.js";
import { capacityOf, type Job, runTimeOf, type Workload } from "./workload.js";

const minute = 60_000;

/** A job as it ran on the real cluster. */
interface RecordedRun {
  readonly job: Job;
  readonly startAt: Millis;
  readonly endAt: Millis;
  /** The recorded wait less the simulated one. */
  readonly excessMs: Millis;
}

/** Whether two waits differ by a minute and by a factor of 1.5, or more. */
export function areFarApart(a: Millis, b: Millis): boolean {
  return Math.abs(a - b) >= Math.max(minute, Math.min(a, b) / 2);
}

/**
 * The submission time from which jobs are calibrated. Jobs from before a log's export window waited
 * for load that the log omits, so they are left out, unless they are most of its jobs.
 */
export function calibratedFrom({ jobs, window }: Pick<RunRecord, "jobs" | "window">): Millis {
  const from = window?.from ?? 0;
  return 2 * jobs.filter(({ submittedAt }) => submittedAt < from).length > jobs.length ? 0 : from;
}

/** What a reader must know if a log has no waits to check the simulation against. */
export function findCalibrationNote({ rows, jobs, config }: Workload): string | undefined {
  if (rows === undefined || jobs.some((job) => job.recordedWaitMs !== undefined)) return undefined;
  const isLimited = (queue: QueueConfig): boolean =>
    [queue, queue.template].some(
      (each) => each?.max ?? each?.guaranteed ?? each?.maxApplications,
    ) || Boolean(queue.limits?.length || queue.queues?.some(isLimited));
  const hasQuotaTag = ({ tags = {} }: Job): boolean =>
    [maxTag, guaranteeTag, "namespace.resourcemaxapps"].some((name) => findTag(tags, name));
  const note = "The workload has no recorded waits to check these figures against.";
  return config.partitions.some(({ root }) => isLimited(root)) || jobs.some(hasQuotaTag)
    ? note
    : `${note} No quotas or limits were assumed; give any real ones in a queue file.`;
}

/**
 * Looks in the log for the reason why its mean wait is far from the simulated one.
 *
 * @returns a clause for people; undefined if the waits are close or the log shows no cause
 */
export function findGapCause(
  workload: Workload,
  run: Pick<RunRecord, "jobs" | "window">,
): string | undefined {
  const from = calibratedFrom(run);
  const records = new Map<string, JobRecord>(run.jobs.map((job) => [job.id, job]));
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
  const amountIn = ({ groups }: Job): number =>
    groups.reduce((sum, { members, size }) => sum + members * amountOf(size, resource), 0);
  const peak = peakOf(all, amountIn) / capacityOf(workload);
  const usage = `the log's peak usage is ${renderPercent(peak)} of these nodes' ${resource}`;
  if (simulatedMs > recordedMs)
    return peak > 1.05 ? `missing nodes or oversubscription, since ${usage}` : undefined;
  const cause = findMissingLoad(workload, runs) ?? findConstraint(workload, runs);
  if (peak > 0.8) return cause;
  if (cause !== undefined) return `${cause}; ${usage}`;
  // Without users, the log cannot rule out their limits.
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

/** Jobs that wait for a scarce GPU model look like those of a user at a limit. */
function findConstraint(workload: Workload, runs: readonly RecordedRun[]): string | undefined {
  const { pooledGpuModels: models } = workload;
  const limit = findUserLimit(workload, runs);
  if (models === undefined) return limit;
  return `GPU models${limit ? " or user limits" : ""}, since ${listNames(models)} count as one`;
}

function findUserLimit(workload: Workload, runs: readonly RecordedRun[]): string | undefined {
  const byUser = new Map<string, RecordedRun[]>();
  for (const run of runs) byUser.getOrInsertComputed(run.job.user, () => []).push(run);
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
  const top = users.slice(0, 3);
  const share = top.reduce((sum, user) => sum + user.share, 0);
  const jobs = top.reduce((sum, { own }) => sum + own.length, 0);
  if (share < Math.max(0.6, (1.5 * jobs) / runs.length)) return undefined;
  const names = top.map(({ name }) => name).join(", ");
  return `user limits or node requirements, since the jobs of ${names} have ${renderShare(share)}`;
}

/** The runs that started within a minute after one of the others ended. */
function startedAfterAnother(runs: readonly RecordedRun[]): RecordedRun[] {
  const ends = Float64Array.from(runs, ({ endAt }) => endAt).sort();
  let next = 0;
  return [...runs]
    .sort((a, b) => a.startAt - b.startAt)
    .filter(({ startAt }) => {
      while ((ends[next] ?? Infinity) < startAt - minute) next += 1;
      return (ends[next] ?? Infinity) <= startAt;
    });
}

/** The largest total of an amount over the jobs that ran at one time. */
export function peakOf(
  runs: readonly Omit<RecordedRun, "excessMs">[],
  amountIn: (job: Job) => number,
): number {
  const changes = new Map<Millis, number>();
  for (const { job, startAt, endAt } of runs) {
    const amount = amountIn(job);
    changes.set(startAt, (changes.get(startAt) ?? 0) + amount);
    changes.set(endAt, (changes.get(endAt) ?? 0) - amount);
  }
  let used = 0;
  let peak = 0;
  for (const at of Float64Array.from(changes.keys()).sort()) {
    used += changes.get(at) ?? 0;
    peak = Math.max(peak, used);
  }
  return peak;
}

function excessOf(runs: readonly RecordedRun[]): Millis {
  return runs.reduce((sum, { excessMs }) => sum + Math.max(0, excessMs), 0);
}

function renderShare(share: number): string {
  return `${renderPercent(share)} of the extra waiting`;
}
