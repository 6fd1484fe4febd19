import type { Millis } from "../base/time.js";
import type { PartitionEntry } from "../index/entries.js";
import { type Timer, type TimerKind, timerKey } from "../model/timer/timer.js";

/** Arms a timer, replacing one of the same kind and subject. Clamps the time to a safe integer. */
export function setTimer(partition: PartitionEntry, timer: Timer): void {
  const { kind, subject, dueAt, sequence } = timer;
  const latest = Math.min(dueAt, Number.MAX_SAFE_INTEGER);
  const key = timerKey(kind, subject);
  const known = partition.timers.get(key);
  if (known?.dueAt === latest && known.sequence === sequence) return;
  if (known !== undefined) partition.due.remove(known);
  const row = Object.freeze({ kind, subject, dueAt: latest, sequence });
  partition.timers.set(key, row);
  partition.due.insert(row);
  markTimerDirty(partition, key);
}

/** Disarms a timer, if it is armed. */
export function clearTimer(partition: PartitionEntry, kind: TimerKind, subject: string): void {
  // This test only saves building the key.
  if (partition.due.firstOf(kind) === undefined) return;
  const key = timerKey(kind, subject);
  const timer = partition.timers.get(key);
  if (timer === undefined) return;
  partition.timers.delete(key);
  partition.due.remove(timer);
  markTimerDirty(partition, key);
}

/** True while a timer is armed. */
export function hasTimer(partition: PartitionEntry, kind: TimerKind, subject: string): boolean {
  return partition.timers.has(timerKey(kind, subject));
}

/** When a timer fires; undefined unless it is armed. */
export function findDueTime(
  partition: PartitionEntry,
  kind: TimerKind,
  subject: string,
): Millis | undefined {
  return partition.timers.get(timerKey(kind, subject))?.dueAt;
}

/** Marks a timer for the commit. Many are armed and disarmed in one call, and so never written. */
function markTimerDirty(partition: PartitionEntry, key: string): void {
  partition.isDirty = true;
  partition.dirty.timers.add(key);
}

/** Arms a timer, unless it is already due sooner. */
export function setEarlierTimer(partition: PartitionEntry, timer: Timer): void {
  const known = partition.timers.get(timerKey(timer.kind, timer.subject));
  if (known === undefined || timer.dueAt < known.dueAt) setTimer(partition, timer);
}
