// The sets of jobs whose success a command can wait for: an array, or the group of a name.

import { quote, renderSome } from "../../query/render-amount.js";
import type { JobController } from "../job/job-controller.js";

/** Bounds what is retained for a name that is always in use. */
export const maxGroupSize = 3000;

/** The id of the array of which this job is a run. */
export function findArrayID(jobID: string): string | undefined {
  return /^([0-9a-f]{10})_\d+$/.exec(jobID)?.[1];
}

/** Also true while its members are still stopping. */
export function isCancelled({ progress }: JobController): boolean {
  return progress.ending?.state === "cancelled";
}

/**
 * The jobs on whose success a name depends: its latest group, without the failures that were reported
 * before a later submission, which is their correction. Throws if the group is full, or if an
 * unreported failure precedes a submission, which may then be more work, as in a loop.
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
  const submissions = [...Map.groupBy(jobs, submissionOf).values()];
  const isGivenUp = active.length === 0 && submissions.at(-1)?.every(isCancelled);
  const wanted = submissions.filter((runs) => isGivenUp || !runs.every(isCancelled)).flat();
  const latestCopies = new Map(wanted.map((job) => [originOf(job), job]));
  const latest = wanted.filter((job) => latestCopies.get(originOf(job)) === job);
  const originals = wanted.filter(({ spec }) => spec.copyOf === undefined);
  const last = originals.at(-1);
  if (last === undefined) return latest;
  const reportedByCause = Map.groupBy(own.filter(isReported), causeOf);
  const isCauseKnown = (job: JobController, next: JobController): boolean =>
    reportedByCause.get(causeOf(job))?.some((it) => isReportedBetween(it, job, next)) ?? false;
  // The other runs of an array may have failed for other reasons, so each needs a new run.
  const lastRuns = new Map(originals.map((job) => [runIndexOf(job), job]));
  const isCorrected = (job: JobController): boolean => {
    if (submissionOf(job) !== submissionOf(last) && isReportedBetween(job, job, last)) return true;
    const next = lastRuns.get(runIndexOf(job)) ?? job;
    return hasFailedBefore(job, next) && isCauseKnown(job, next);
  };
  const awaited = latest.filter((job) => !isCorrected(job));
  const ambiguous = awaited.filter((job) => hasFailedBefore(job, last) && !isCauseKnown(job, last));
  if (ambiguous.length === 0) return awaited;
  // It reports all failures, or the next correction would be refused for the rest.
  const failed = awaited.filter(({ outcome }) => outcome === "failed");
  for (const job of failed) noteReported(job);
  const rest = failed.filter((job) => !ambiguous.includes(job));
  const also = rest.length > 0 ? `, and ${renderSubmissions(rest)} failed too` : "";
  throw new Error(
    `${quote(name)} is ambiguous: ${renderSubmissions(ambiguous)} failed before you submitted ${submissionOf(last)}${also}; give the ids that you mean`,
  );
}

/** Records that the user of a job has learned of its failure, or has cancelled it. */
export function noteReported(job: JobController): void {
  job.context.outbox.whenIdle(() => {
    if (!isReported(job)) job.update({ reportedAt: job.context.timers.now() });
  });
}

/** Whether `noteReported` has been called for a job. */
export function isReported({ progress }: JobController): boolean {
  return progress.reportedAt !== undefined;
}

/** The number of the job of which this is a rerun, or else its own. */
export function originOf({ spec }: JobController): number {
  return spec.copyOf ?? spec.number;
}

/** The submission with which a failure began. Its runs and their dependents share it. */
export function causeOf(job: JobController): string {
  return job.progress.cause ?? submissionOf(job);
}

/** The id that `submit` has printed. */
function submissionOf({ spec }: JobController): string {
  return findArrayID(spec.id) ?? spec.id;
}

function renderSubmissions(jobs: readonly JobController[]): string {
  return renderSome([...new Set(jobs.map(submissionOf))], 4);
}

/** Empty for a job outside an array. */
function runIndexOf(job: JobController): string {
  return job.spec.id.slice(submissionOf(job).length);
}

function hasFailedBefore(job: JobController, next: JobController): boolean {
  if (submissionOf(job) === submissionOf(next)) return false;
  return job.outcome === "failed" && Number(job.progress.endedAt) < next.spec.submittedAt;
}

/** Whether `job` was reported between two submissions. */
function isReportedBetween(job: JobController, from: JobController, to: JobController): boolean {
  const { reportedAt = Infinity } = job.progress;
  return from.spec.submittedAt <= reportedAt && reportedAt < to.spec.submittedAt;
}
