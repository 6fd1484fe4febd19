import type { Millis } from "../../base/time.js";
import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { dropQueue } from "../../ledger/queues.js";
import { armCleanup, removableAt } from "./arm-cleanup.js";

/** Deletes removable queues, children first. Source: Q-103. */
export function cleanQueues(partition: PartitionEntry, now: Millis): void {
  clean(partition, partition.root, now);
}

function clean(partition: PartitionEntry, queue: QueueEntry, now: Millis): void {
  for (const child of [...queue.children]) clean(partition, child, now);
  const at = removableAt(queue);
  if (at !== undefined && at <= now) dropQueue(partition, queue);
  else armCleanup(partition, queue, now);
}
