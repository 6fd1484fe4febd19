import type { Millis } from "../../base/time.js";
import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { saveBalance } from "../../ledger/entitlement/lost-work-budget.js";
import { dropQueue } from "../../ledger/queues.js";

/** Deletes removable queues, children first. */
export function cleanQueues(partition: PartitionEntry, now: Millis): void {
  clean(partition, partition.root, now);
}

/** True for a dynamic or draining queue that is empty. */
export function isRemovable(queue: QueueEntry): boolean {
  const { settings, state, parent, children, applications } = queue;
  const passing = parent !== null && (!settings.managed || state === "Draining");
  return passing && children.length === 0 && applications.size === 0;
}

function clean(partition: PartitionEntry, queue: QueueEntry, now: Millis): void {
  for (const child of [...queue.children]) clean(partition, child, now);
  if (!isRemovable(queue)) return;
  saveBalance(partition, queue, now);
  dropQueue(partition, queue);
}
