import { fairShare, type QuotaAmounts } from "../../model/resources/share.js";
import type { PartitionEntry, QueueEntry } from "../entries.js";
import { maxContinuousChildren } from "./usage-history.js";
import { hasWeightedChildren, weightedShare } from "./weighted-share.js";

/** Recomputes every queue's fair base (`fairMax`). That of root is the cluster's capacity. */
export function refreshFairBase(partition: PartitionEntry): void {
  if (partition.isAddingNodes) return;
  const cluster = partition.total.map((amount) => (amount === 0 ? undefined : amount));
  spread(partition.root, cluster.some((amount) => amount !== undefined) ? cluster : null);
}

/** Recomputes the fair bases of one subtree. */
export function refreshQueueBase(queue: QueueEntry): void {
  spread(queue, withOwn(queue.parent?.fairMax ?? null, queue));
}

/**
 * Recomputes the share by which a queue is ordered among its siblings, after its usage has changed.
 */
export function refreshShare(queue: QueueEntry): void {
  queue.share = queue.parent?.sharesByWeight
    ? weightedShare(queue)
    : fairShare(queue.allocated, queue.summedGuarantee, queue.fairMax);
  queue.parent?.waiting.note(queue);
  queue.parent?.usageHistory?.touched?.add(queue);
}

/**
 * Reorders the siblings of an added or removed queue if it is the only one with a weight, or if it
 * may have changed the interval of their history.
 */
export function refreshWeighting({ parent, settings }: QueueEntry): void {
  if (parent === null) return;
  // The interval changes as the number of children crosses `maxContinuousChildren`. The excess is
  // then 1 after an addition, and 0 after a removal.
  const excess = parent.children.length - maxContinuousChildren;
  const switchesOrder =
    settings.fairShareWeight !== undefined && parent.sharesByWeight !== hasWeightedChildren(parent);
  if (switchesOrder || excess === 0 || excess === 1) spread(parent, parent.fairMax);
}

function spread(queue: QueueEntry, base: QuotaAmounts | null): void {
  queue.fairMax = base;
  queue.sharesByWeight = hasWeightedChildren(queue);
  refreshShare(queue);
  for (const child of queue.children) spread(child, withOwn(base, child));
}

/** The parent's base, overridden by the queue's own maximums. */
function withOwn(
  base: QuotaAmounts | null,
  { max: own, flavors }: QueueEntry,
): QuotaAmounts | null {
  if (base === null || own === null) return base;
  const merged = [...base];
  own.forEach((maximum, type) => {
    if (maximum !== undefined && !flavors.isCharge(type)) merged[type] = maximum;
  });
  return merged;
}
