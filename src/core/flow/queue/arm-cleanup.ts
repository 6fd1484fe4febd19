import type { Millis } from "../../base/time.js";
import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { hasTimer, setTimer } from "../../ledger/timers.js";
import { isRemovable } from "./clean-queues.js";

/** The interval between queue cleanups, in ms. */
const period = 10_000;

/** Schedules a cleanup at the next multiple of 10 s if a queue is removable. */
export function armCleanup(partition: PartitionEntry, queue: QueueEntry, now: Millis): void {
  if (!isRemovable(queue) || hasTimer(partition, "cleanup", "")) return;
  const dueAt = (Math.floor(now / period) + 1) * period;
  setTimer(partition, { kind: "cleanup", subject: "", dueAt, sequence: 0 });
}
