import { waitsForAsks } from "../../core/model/invariants/gangs.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import { type Timer, timerKey } from "../../core/model/timer/timer.js";

/**
 * Adds the timers that bound the wait for lost placeholders, which releases up to 0.11.0 lacked.
 * They start at the snapshot's time.
 */
export function addMissingTimers(
  partition: Partition,
  { now, profile }: Pick<SchedulerState, "now" | "profile">,
): Partition {
  let { timers } = partition;
  for (const app of partition.applications.rows()) {
    const { id: subject, sequence, placeholderTimeoutMs } = app.submission;
    const key = timerKey("asks", subject);
    if (timers.has(key) || !waitsForAsks(app, profile)) continue;
    const timer: Timer = { kind: "asks", subject, dueAt: now + placeholderTimeoutMs, sequence };
    timers = timers.set(key, Object.freeze(timer));
  }
  return Object.freeze({ ...partition, timers });
}
