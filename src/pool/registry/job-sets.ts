// A command such as `wait prep` or `submit --after prep` waits for the jobs of a name. This file
// decides which jobs that means. The difficulty is a job that is submitted after a failure of the
// same name. It may be the correction of that failure, which then no longer counts, or it may be
// more work, as in a shell loop. The pool tells them apart by whether the user knew of the failure.
// A job is *reported* once a command has shown its failure to its user, or the user has cancelled
// it. `listAwaited` has an example.
//
// A name is used again and again, so `retention.ts` divides its jobs into *groups*: one user's jobs
// of that name that ran beside each other, or followed an unreported failure within an hour. Only
// the current groups count. Within them, a *rerun* (a copy of a job that did not succeed) replaces
// its *original*.
//
// One *submission* is a single job, or an *array* of many *runs* with ids such as `8a924b14bc_3`.
// Failures can share a *cause*, the submission that failed first: the runs of an array do, and so
// does a job that fails because it waited for one of them.

import { quote, renderSome } from "../../query/render-amount.js";
import type { JobController } from "../job/job-controller.js";

/** The most jobs in a group. It bounds what is retained for a name that is always in use. */
export const maxGroupSize = 3000;

/** The id of the array of which this job is a run; undefined for any other job. */
export function findArrayID(jobID: string): string | undefined {
  return /^([0-9a-f]{10})_\d+$/.exec(jobID)?.[1];
}

/** Whether a job was cancelled, even if its members are still stopping. */
export function isCancelled({ progress }: JobController): boolean {
  return progress.ending?.state === "cancelled";
}

/**
 * Lists the jobs on whose success a name depends: the groups of its unfinished jobs and of its
 * latest job, without what was cancelled, rerun or corrected. Throws if a group is full, or if the
 * name is ambiguous, because a failure that the user did not know of precedes the last submission.
 *
 * For example, the job `a` has the name `prep`, and fails at 10:00. At 10:05 its user submits `b`
 * with the same name, and then runs `wait prep`.
 *
 * - If `logs` has shown the failure at 10:02, `b` is its correction, and the result is `b`.
 * - If the user has not seen the failure, `b` may be more work, and this throws. That error reports
 *   `a`, so the next submission corrects it.
 * - If `a` instead fails at 10:06, `b` cannot be its correction, and the result is `a` and `b`.
 * - If `b` is a rerun of `a`, it replaces `a` without any report, and the result is `b`.
 *
 * In an array, the failed runs that were not reported count until they are submitted again. If runs
 * 0, 1 and 2 fail, run 0 is reported, and a new array has only run 1, the result is the old run 2
 * and the new run 1.
 *
 * @param own  one user's jobs, in submission order
 */
export function listAwaited(name: string, own: readonly JobController[]): JobController[] {
  const named = own.filter(({ spec }) => spec.name === name);
  const active = named.filter((job) => job.outcome === undefined && !isCancelled(job));
  const groups = new Set([...active, ...named.slice(-1)].map(({ spec }) => spec.group));
  const jobs = named.filter(({ spec }) => groups.has(spec.group));
  if (jobs.length >= maxGroupSize || jobs.some(({ spec }) => Number(spec.group) < 0))
    throw new Error(`${quote(name)} means ${maxGroupSize} jobs or more: give their ids`);
  // Drop the submissions that were cancelled whole. But if the last one was, and no job is active,
  // the user has given up: all stay, so that the name does not seem to have succeeded.
  const submissions = [...Map.groupBy(jobs, submissionOf).values()];
  const isGivenUp = active.length === 0 && submissions.at(-1)?.every(isCancelled);
  const wanted = submissions.filter((runs) => isGivenUp || !runs.every(isCancelled)).flat();
  const latestCopies = new Map(wanted.map((job) => [originOf(job), job]));
  const latest = wanted.filter((job) => latestCopies.get(originOf(job)) === job);
  // Only an original can be a correction, since a rerun replaces just its own job.
  const originals = wanted.filter(({ spec }) => spec.copyOf === undefined);
  const last = originals.at(-1);
  if (last === undefined) return latest;
  const reportedByCause = Map.groupBy(own.filter(isReported), causeOf);
  // Whether the user knew why `job` failed when submitting `next`: some job with the same cause was
  // reported between the two submissions. That may be `job` itself, another run of its array, or a
  // job of any name that waited for it.
  const isCauseKnown = (job: JobController, next: JobController): boolean =>
    reportedByCause.get(causeOf(job))?.some((it) => isReportedBetween(it, job, next)) ?? false;
  // The latest original for each run index. Jobs outside arrays share the empty index.
  const lastRuns = new Map(originals.map((job) => [runIndexOf(job), job]));
  const isCorrected = (job: JobController): boolean => {
    if (submissionOf(job) !== submissionOf(last) && isReportedBetween(job, job, last)) return true;
    // Runs of an array may fail for different reasons. So the report of another job with the same
    // cause is enough only if the same run was submitted again (`next`) after it failed. If it was
    // not, `next` is of the job's own submission, and `hasFailedBefore` is false.
    const next = lastRuns.get(runIndexOf(job)) ?? job;
    return hasFailedBefore(job, next) && isCauseKnown(job, next);
  };
  const awaited = latest.filter((job) => !isCorrected(job));
  const ambiguous = awaited.filter((job) => hasFailedBefore(job, last) && !isCauseKnown(job, last));
  if (ambiguous.length === 0) return awaited;
  // The error names and reports all failures, or the next correction would be refused for the rest.
  const failed = awaited.filter(({ outcome }) => outcome === "failed");
  for (const job of failed) noteReported(job);
  const rest = failed.filter((job) => !ambiguous.includes(job));
  const also = rest.length > 0 ? `, and ${renderSubmissions(rest)} failed too` : "";
  throw new Error(
    `${quote(name)} is ambiguous: ${renderSubmissions(ambiguous)} failed before you submitted ${submissionOf(last)}${also}; give the ids that you mean`,
  );
}

/** Marks a job as reported, unless it is already. */
export function noteReported(job: JobController): void {
  job.context.outbox.whenIdle(() => {
    if (!isReported(job)) job.update({ reportedAt: job.context.timers.now() });
  });
}

/** Whether the user counts as knowing that a job did not succeed. */
export function isReported({ progress }: JobController): boolean {
  return progress.reportedAt !== undefined;
}

/** The number of the job of which this is a rerun, or else its own. */
export function originOf({ spec }: JobController): number {
  return spec.copyOf ?? spec.number;
}

/** The id of the submission with which a failure began. Its runs and their dependents share it. */
export function causeOf(job: JobController): string {
  return job.progress.cause ?? submissionOf(job);
}

/** The id that `submit` has printed: that of the job's array, or else its own. */
function submissionOf({ spec }: JobController): string {
  return findArrayID(spec.id) ?? spec.id;
}

function renderSubmissions(jobs: readonly JobController[]): string {
  return renderSome([...new Set(jobs.map(submissionOf))], 4);
}

/** The end of a run's id, such as `_3`; empty for a job outside an array. */
function runIndexOf(job: JobController): string {
  return job.spec.id.slice(submissionOf(job).length);
}

function hasFailedBefore(job: JobController, next: JobController): boolean {
  if (submissionOf(job) === submissionOf(next)) return false;
  return job.outcome === "failed" && Number(job.progress.endedAt) < next.spec.submittedAt;
}

function isReportedBetween(job: JobController, from: JobController, to: JobController): boolean {
  const { reportedAt = Infinity } = job.progress;
  return from.spec.submittedAt <= reportedAt && reportedAt < to.spec.submittedAt;
}
