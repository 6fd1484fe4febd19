import { ascending } from "../base/order.js";
import type { Millis } from "../base/time.js";
import type { PartitionEntry, QueueEntry } from "../index/entries.js";
import { refreshShare } from "../index/queues/fair-base.js";
import { UsageHistory } from "../index/queues/usage-history.js";
import { chargedShare, listFairParts, tolerance } from "../index/queues/weighted-share.js";
import type { Partition } from "../model/partition/partition.js";
import { markQueueDirty, type View } from "./view.js";

/** Without `fairshare.halflife`, a deviation from the fair share fades with this half-life. */
const deviationHalfLifeMs = 7 * 24 * 3_600_000;

/** Loads the histories of the parents that share by weight, while the index is built. */
export function loadUsageHistories(partition: PartitionEntry, row: Partition, now: Millis): void {
  for (const queue of partition.queues.values()) {
    const records = row.queues.get(queue.path)?.pastUsage;
    if (queue.sharesByWeight || records !== undefined) partition.queuesWithHistory.add(queue);
    if (records === undefined) continue;
    queue.usageHistory = new UsageHistory(halfLifeOf(queue), now, records);
    for (const child of queue.children) refreshShare(child);
  }
}

/** Sets the time of a view, and charges queues for what they held meanwhile. Source: B-35. */
export function advanceClock(view: View, now: Millis): void {
  if (now > view.now) {
    for (const partition of view.partitions) {
      for (const queue of partition.queuesWithHistory) {
        if (queue.sharesByWeight && !queue.isRemoved)
          chargeChildren(partition, queue, view.now, now);
        else dropHistory(partition, queue);
      }
    }
  }
  view.now = now;
}

function chargeChildren(
  partition: PartitionEntry,
  parent: QueueEntry,
  from: Millis,
  until: Millis,
): void {
  const { children, settings } = parent;
  parent.usageHistory ??= new UsageHistory(halfLifeOf(parent), from, undefined);
  const { usageHistory: history } = parent;
  const chargesDeviation = settings.fairShareHalfLifeMs === undefined;
  // These are by position in `children`, which are then all charged.
  const fairParts = chargesDeviation ? listFairParts(parent) : [];
  const levels = new Map<string, number>();
  const charged = history.touched === null ? children : [...history.touched].sort(byName);
  charged.forEach((child, i) => {
    const level = chargedShare(child) - (fairParts[i] ?? 0);
    // A removed child may have a successor with its path.
    if (Math.abs(level) > tolerance) levels.set(child.path, level);
    else if (!levels.has(child.path)) levels.set(child.path, 0);
  });
  const maxRecords = children.length + partition.profile.caps.dynamicQueues;
  if (history.advanceTo(until, levels, maxRecords)) markQueueDirty(partition, parent);
  // Refreshing a share would count as a change.
  history.touched = null;
  // A share only orders the queues that have pending asks, and a new ask refreshes it.
  for (const child of children) if (child.pendingCount > 0) refreshShare(child);
  // The fair part of a child also changes with the usage of its siblings.
  if (!chargesDeviation) history.touched = new Set();
}

const byName = ascending<QueueEntry>(({ settings }) => settings.name);

function dropHistory(partition: PartitionEntry, queue: QueueEntry): void {
  partition.queuesWithHistory.delete(queue);
  queue.usageHistory = null;
  if (!queue.isRemoved) markQueueDirty(partition, queue);
}

function halfLifeOf({ settings }: QueueEntry): Millis {
  return settings.fairShareHalfLifeMs ?? deviationHalfLifeMs;
}
