import { hashOf } from "../../core/base/hash.js";
import type { JobSpec } from "./job-spec.js";

/** The ask tag that holds a `sweepTagOf`. Only the asks of a sweep that a device has barred have it. */
export const sweepTag = "ganger/sweep";

const sweeps = new WeakMap<JobSpec, number>();

/** Identifies a job's sweep: one user's jobs whose commands differ only in numbers. */
export function sweepOf(spec: JobSpec): number {
  const { user, data, name, id } = spec;
  const sweep =
    sweeps.get(spec) ??
    hashOf(`${user} ${(data ?? name ?? id).replaceAll(/\d[\d.]*(e-?\d+)?/g, "")}`);
  sweeps.set(spec, sweep);
  return sweep;
}

/** First attempts differ from later ones, so that a trial can go to a run that has not failed yet. */
export function sweepTagOf(sweep: number, isFirstAttempt: boolean): string {
  return `${sweep} ${isFirstAttempt ? "first" : "later"}`;
}
