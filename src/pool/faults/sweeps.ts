import { hashOf } from "../../core/base/hash.js";
import type { JobSpec } from "../job/job-spec.js";

/**
 * The ask tag that holds a `sweepTagOf`. Only the asks of a sweep that is barred somewhere have it.
 */
export const sweepTag = "ganger/sweep";

const sweeps = new WeakMap<JobSpec, string>();

/** The prefix of all sweeps of a job's user. It can be barred like a single sweep. */
export function allSweepsOf({ user }: JobSpec): string {
  return `${hashOf(user)}/`;
}

/**
 * Identifies a job's *sweep*: one user's jobs whose commands differ only in numbers. The command is
 * the job's `data`, or else its name or its id.
 */
export function sweepOf(spec: JobSpec): string {
  const { data, name, id } = spec;
  return sweeps.getOrInsertComputed(
    spec,
    () =>
      `${allSweepsOf(spec)}${hashOf((data ?? name ?? id).replaceAll(/\d[\d.]*(e-?\d+)?/g, ""))}/`,
  );
}

/**
 * The value of `sweepTag`: a sweep, and whether the member has failed before. A trial must go to a
 * run that has not failed, or one bad run at the head of the queue would fail every trial.
 */
export function sweepTagOf(sweep: string, hasFailed: boolean): string {
  return `${hasFailed ? "failed" : "untried"} ${sweep}`;
}
