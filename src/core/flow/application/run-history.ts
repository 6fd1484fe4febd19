import type { Millis } from "../../base/time.js";
import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { predictWithLimit, predictWithoutLimit, withRun } from "../../model/partition/run-times.js";
import { predictionCapMs } from "../../model/profile/reservation-times.js";

/**
 * Predicts the run time of a new application from the last runs of its user. Source: B-31, B-32.
 */
export function predictRunTime(
  { runTimes, profile }: PartitionEntry,
  leaf: QueueEntry,
  user: string,
  limitMs: Millis | undefined,
): Millis | undefined {
  const runs = runTimes.get(user)?.runs;
  if (runs === undefined) return undefined;
  if (limitMs === undefined) return predictWithoutLimit(runs, predictionCapMs(profile.timing));
  return leaf.settings.applicationSortPolicy === "due"
    ? predictWithLimit(runs, limitMs)
    : undefined;
}

/** Records a run if the shim is about to release the last real allocations of an application. */
export function recordRun(
  { now }: View,
  app: ApplicationEntry,
  ending: readonly MemberEntry[],
): void {
  const { partition, submission } = app;
  if (!partition.choices.backfill || app.realCount === 0 || ending.length < app.realCount) return;
  const finished = ending.filter(
    ({ shape, released }) =>
      !shape.placeholder && (released === null || released === "STOPPED_BY_RM"),
  );
  if (finished.length < app.realCount) return;
  const runMs = now - finished.reduce((first, { placedAt }) => Math.min(first, placedAt), now);
  partition.runTimes = withRun(
    partition.runTimes,
    submission.user,
    { limitMs: submission.runTimeLimitMs ?? 0, runMs },
    now,
  );
}
