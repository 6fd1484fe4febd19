import type { PartitionEntry } from "../index/entries.js";
import type { FinishedApplication } from "../model/application/application.js";
import type { Caps } from "../model/profile/caps.js";
import type { TimerKind } from "../model/timer/timer.js";
import { clearTimer, setTimer } from "./timers.js";
import type { View } from "./view.js";

type RecordKind = "finished" | "rejected";

const rules: Readonly<
  Record<RecordKind, { readonly timer: TimerKind; readonly most: keyof Caps }>
> = {
  finished: { timer: "expiry", most: "finishedRecords" },
  rejected: { timer: "rejection", most: "rejectedRecords" },
};

/**
 * Retains the record of a finished or rejected application until it expires. Above the cap on such
 * records, the one that expires next is deleted.
 *
 * @param sequence  breaks ties between equal times
 */
export function keepRecord(
  view: View,
  partition: PartitionEntry,
  kind: RecordKind,
  record: FinishedApplication,
  sequence: number,
): void {
  const { timer, most } = rules[kind];
  const { key: subject } = record;
  partition[kind] = partition[kind].set(subject, record);
  const dueAt = view.now + view.profile.timing.expiry;
  setTimer(partition, { kind: timer, subject, dueAt, sequence });
  while (partition[kind].size > view.profile.caps[most]) {
    const oldest = partition.due.firstOf(timer);
    if (oldest === undefined) return;
    clearTimer(partition, timer, oldest.subject);
    partition[kind] = partition[kind].delete(oldest.subject);
  }
}
