// The sets of jobs whose success a command can wait for: an array, or the group of a name.

import { groupBy } from "../core/base/group-by.js";
import { quote, renderSome } from "../query/render-amount.js";
import type { JobController } from "./job-controller.js";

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
 * The jobs on whose success a name depends: its latest group. Throws if that is full, or if one of
 * them failed before another was submitted, which may be its correction or more work.
 *
 * @param named  one user's jobs of that name, in submission order
 */
export function listAwaited(name: string, named: readonly JobController[]): JobController[] {
  const active = named.filter((job) => job.outcome === undefined && !isCancelled(job));
  const groups = new Set([...active, ...named.slice(-1)].map(({ spec }) => spec.group));
  const jobs = named.filter(({ spec }) => groups.has(spec.group));
  if (jobs.length >= maxGroupSize || jobs.some(({ spec }) => Number(spec.group) < 0))
    throw new Error(`${quote(name)} means ${maxGroupSize} jobs or more: give their ids`);
  const submissions = [...groupBy(jobs, submissionOf).values()];
  const isGivenUp = active.length === 0 && submissions.at(-1)?.every(isCancelled);
  const wanted = submissions.filter((runs) => isGivenUp || !runs.every(isCancelled)).flat();
  const repeats = findRepeats(wanted);
  const replaced = new Set(repeats.values());
  const awaited = wanted.filter((job) => !replaced.has(job));
  const last = wanted.filter((job) => !repeats.has(job)).at(-1);
  if (last === undefined) return awaited;
  const early = awaited.filter(
    (job) =>
      job.outcome === "failed" &&
      submissionOf(job) !== submissionOf(last) &&
      hasEndedBefore(job, last),
  );
  if (early.length === 0) return awaited;
  const ids = renderSome([...new Set(early.map(submissionOf))], 4);
  throw new Error(
    `${quote(name)} is ambiguous: ${ids} failed before you submitted ${submissionOf(last)}; give the ids that you mean`,
  );
}

/** The id that `submit` has printed. */
function submissionOf({ spec }: JobController): string {
  return findArrayID(spec.id) ?? spec.id;
}

function hasEndedBefore({ progress }: JobController, { spec }: JobController): boolean {
  return Number(progress.endedAt) < spec.submittedAt;
}

/** By its rerun, or a later job with the same command, each job that did not succeed. */
function findRepeats(jobs: readonly JobController[]): Map<JobController, JobController> {
  const repeats = new Map<JobController, JobController>();
  const commandOf = ({ spec }: JobController): string =>
    JSON.stringify([spec.data, spec.cwd, spec.env, spec.selector]);
  for (const same of groupBy(jobs, commandOf).values()) {
    const open: JobController[] = [];
    for (const job of same) {
      const { copyOf } = job.spec;
      const at = open.findIndex((it) =>
        copyOf ? copyOf === (it.spec.copyOf ?? it.spec.number) : hasEndedBefore(it, job),
      );
      if (at >= 0) for (const earlier of open.splice(at, 1)) repeats.set(job, earlier);
      if (job.outcome === "failed" || isCancelled(job)) open.push(job);
    }
  }
  return repeats;
}
