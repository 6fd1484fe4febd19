// The sets of jobs whose success a command can wait for: an array, or a user's jobs of one name.

import { groupBy } from "../../core/base/group-by.js";
import type { Millis } from "../../core/base/time.js";
import { quote, renderSome } from "../../query/render-amount.js";
import type { JobController } from "./job-controller.js";

/** After a pause of this length, a job starts a new use of its name. */
export const namePauseMs = 60 * 60_000;

/** The id of the array of which this job is a run. */
export function findArrayID(jobID: string): string | undefined {
  return /^([0-9a-f]{10})_\d+$/.exec(jobID)?.[1];
}

/**
 * The jobs on whose success a name depends: those since the user last had no unfinished job of that
 * name. Throws if a job failed shortly before them, since that may be one of the set or a first try.
 *
 * @param jobs  one user's jobs of one name, in submission order
 */
export function listAwaited(jobs: readonly JobController[]): JobController[] {
  const repeats = findRepeats(jobs);
  const active = jobs.filter(({ outcome }) => outcome === undefined);
  const current = new Set((active.length > 0 ? active : jobs.slice(-1)).map(submissionOf));
  const counts = (job: JobController): boolean =>
    !repeats.has(job) && (job.outcome !== "cancelled" || current.has(submissionOf(job)));
  const first = indexAfterPause(jobs, repeats, 0);
  const failed = jobs
    .slice(indexAfterPause(jobs, repeats, namePauseMs), first)
    .filter((job) => job.outcome === "failed" && counts(job));
  const awaited = jobs.slice(first).filter(counts);
  if (failed[0] === undefined) return awaited;
  const render = (some: JobController[]): string =>
    renderSome([...new Set(some.map(submissionOf))], 4);
  throw new Error(
    `${quote(failed[0].spec.name ?? "")} is ambiguous: ${render(failed)} failed before you submitted ${render(awaited)}; give the ids that you mean`,
  );
}

/** The id that `submit` has printed. */
function submissionOf({ spec }: JobController): string {
  return findArrayID(spec.id) ?? spec.id;
}

/** For each job that did not succeed, when its command was submitted again, as by `rerun`. */
function findRepeats(jobs: readonly JobController[]): Map<JobController, Millis> {
  const repeats = new Map<JobController, Millis>();
  const commandOf = ({ spec }: JobController): string =>
    JSON.stringify([spec.data, spec.cwd, spec.env]);
  for (const same of groupBy(jobs, commandOf).values()) {
    const open: JobController[] = [];
    for (const job of same) {
      const { outcome, spec } = job;
      const at = open.findIndex(({ progress }) => Number(progress.endedAt) <= spec.submittedAt);
      if (at >= 0 && outcome !== "cancelled")
        for (const earlier of open.splice(at, 1)) repeats.set(earlier, spec.submittedAt);
      if (outcome === "failed" || outcome === "cancelled") open.push(job);
    }
  }
  return repeats;
}

/** Where the jobs begin that follow the last pause. A job lasts until its repeat, which continues it. */
function indexAfterPause(
  jobs: readonly JobController[],
  repeats: ReadonlyMap<JobController, Millis>,
  pauseMs: Millis,
): number {
  let [first, busyUntil, previous] = [0, -Infinity, ""];
  for (const [index, job] of jobs.entries()) {
    if (job.spec.submittedAt > busyUntil + pauseMs && submissionOf(job) !== previous) first = index;
    busyUntil = Math.max(busyUntil, repeats.get(job) ?? job.progress.endedAt ?? Infinity);
    previous = submissionOf(job);
  }
  return first;
}
