import type { Millis } from "../../core/base/time.js";
import { arrivalsOf } from "../vary-jobs.js";
import { type Job, runTimeOf } from "../workload.js";

const day = 86_400_000;

/**
 * Finds the time from which a log lists every job; undefined if that is its first submission.
 *
 * An export of March also lists a job that ran from 1 February to 2 March, but not February's other
 * jobs. No listed job ends before the window, so the first end is inside it. The time before that
 * end counts as incomplete if it exceeds a day or has under half the later arrival rate.
 */
export function findWindowStart(jobs: readonly Job[]): Millis | undefined {
  const { first, last } = arrivalsOf(jobs);
  const firstEnd = jobs.reduce(
    (at, job) => Math.min(at, job.submitAt + (job.recordedWaitMs ?? 0) + runTimeOf(job)),
    last,
  );
  const [leadMs, restMs] = [firstEnd - first, last - firstEnd];
  if (restMs <= 0 || leadMs < restMs / 100) return undefined;
  const early = jobs.filter(({ submitAt }) => submitAt < firstEnd).length;
  const isSparse = early / leadMs < (jobs.length - early - 1) / restMs / 2;
  return isSparse || leadMs > day ? firstEnd : undefined;
}
