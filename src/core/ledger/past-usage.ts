import type { Millis } from "../base/time.js";
import type { PartitionEntry, QueueEntry } from "../index/entries.js";
import { refreshShare } from "../index/fair-base.js";
import { UsageHistory } from "../index/usage-history.js";
import { borrowedShare } from "../index/weighted-share.js";
import type { Partition } from "../model/partition/partition.js";
import { touchQueue, type View } from "./view.js";

/** Gives each parent queue with a half-life its history, while the index is built. */
export function loadUsageHistories(partition: PartitionEntry, row: Partition, now: Millis): void {
  for (const queue of partition.queues.values()) {
    const { kind, fairShareHalfLifeMs: halfLifeMs } = queue.settings;
    if (kind === "leaf" || halfLifeMs === undefined) continue;
    queue.usageHistory = new UsageHistory(halfLifeMs, now, row.queues.get(queue.path)?.pastUsage);
    partition.queuesWithHistory.push(queue);
    for (const child of queue.children) refreshShare(child);
  }
}

/** Sets the time of a view, and charges queues for what they held meanwhile. Source: B-35. */
export function advanceClock(view: View, now: Millis): void {
  if (now > view.now) {
    for (const partition of view.partitions) {
      for (const queue of partition.queuesWithHistory) {
        if (!queue.gone) chargeChildren(partition, queue, now);
      }
    }
  }
  view.now = now;
}

function chargeChildren(partition: PartitionEntry, parent: QueueEntry, now: Millis): void {
  const { children, usageHistory } = parent;
  const levels = new Map<string, number>();
  for (const child of children) {
    const level = borrowedShare(child, child.allocated);
    if (level > 0) levels.set(child.path, level);
  }
  const maxRecords = children.length + partition.profile.caps.dynamicQueues;
  if (usageHistory?.advanceTo(now, levels, maxRecords)) touchQueue(partition, parent);
  for (const child of children) refreshShare(child);
}
