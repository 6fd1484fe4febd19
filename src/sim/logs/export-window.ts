import type { Millis } from "../../core/base/time.js";
import { arrivalsOf } from "../edits/vary-jobs.js";
import { type Job, runTimeOf } from "../workload.js";

const hour = 3_600_000;
const day = 24 * hour;

/**
 * Finds the time from which a log lists every job; undefined if that is its first submission.
 *
 * An export of March also lists a job that ran from 1 February to 2 March, but not February's other
 * jobs. No listed job ends before the window, so the first end is inside it. The time before that
 * end counts as incomplete if it exceeds a day or has under half the later arrival rate, or if it
 * exceeds an hour and ten jobs would have ended in it at that rate.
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
  const expected = ((jobs.length - early - 1) / restMs) * leadMs;
  const isIncomplete = leadMs > day || early < expected / 2 || (leadMs > hour && expected >= 10);
  return isIncomplete ? firstEnd : undefined;
}
