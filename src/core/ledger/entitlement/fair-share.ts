import type { Demand } from "../../index/asks/demand.js";
import type { QueueEntry } from "../../index/entries.js";
import { queuesUp } from "../../index/queues/find-up.js";
import {
  borrowedShare,
  listFairParts,
  tolerance,
  usagePerWeight,
  weightOf,
} from "../../index/queues/weighted-share.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { branchOf, settledUsage } from "./guarantees.js";

/** Whether a queue, which is a sibling of one on the preemptor's path, may lose `size` now. */
export type FairShareRule = (sibling: QueueEntry, size: Sum) => boolean;

/** A queue that is below its fair share, and one of its siblings. */
interface Rivalry {
  readonly own: QueueEntry;
  /** The borrowed share of `own` once the preemptor runs. */
  readonly ownShare: number;
  readonly siblingFairPart: number;
}

const nothing: Sum = { types: [], amounts: [] };

/**
 * What a demand may reclaim under `fairshare.reclaim`; undefined: nothing. The victim's queue keeps
 * at least the share of the preemptor's, so it cannot preempt back. Source: B-34.
 */
export function findFairShareRule({ app, total }: Demand): FairShareRule | undefined {
  const rivalries = new Map<QueueEntry, Rivalry>();
  for (const own of queuesUp(app.queue)) {
    const { parent } = own;
    if (!parent?.settings.reclaimsFairShare) continue;
    const ownShare = settledShare(own, total);
    const level = (ownShare + tolerance) / weightOf(own);
    const isAhead = (queue: QueueEntry): boolean =>
      queue !== own && borrowedShare(queue, queue.allocated) > level * weightOf(queue);
    // The common case in a balanced cluster, and much cheaper than what follows.
    if (!parent.children.some(isAhead)) continue;
    const parts = listFairParts(parent, settledShare);
    const isBelow = settledShare(own) < (parts[parent.children.indexOf(own)] ?? 0) - tolerance;
    if (!isBelow && ownShare > 0) continue;
    parent.children.forEach((sibling, i) => {
      if (isAhead(sibling))
        rivalries.set(sibling, { own, ownShare, siblingFairPart: parts[i] ?? 0 });
    });
  }
  if (rivalries.size === 0) return undefined;
  return (sibling, size) => {
    const rivalry = rivalries.get(sibling);
    return rivalry !== undefined && mayLose(sibling, size, rivalry);
  };
}

/**
 * Whether a demand could preempt the holder of a reservation as soon as that had started. The
 * reservation then yields, which saves the eviction. A queue that borrows nothing never yields.
 */
export function couldReclaimFrom(holder: Demand, { app, total }: Demand): boolean {
  const own = branchOf(app.queue, holder.app.queue).at(-1);
  if (!own?.parent?.settings.reclaimsFairShare) return false;
  const sibling = branchOf(holder.app.queue, app.queue).at(-1) ?? own;
  const held = settledShare(sibling) / weightOf(sibling);
  const isBehind = settledShare(own) / weightOf(own) < held;
  return isBehind && (settledShare(own, total) - tolerance) / weightOf(own) <= held;
}

function mayLose(
  sibling: QueueEntry,
  size: Sum,
  { own, ownShare, siblingFairPart }: Rivalry,
): boolean {
  // A queue that stays within its guarantee has a claim on everything that is borrowed.
  if (ownShare === 0) return settledShare(sibling) > tolerance;
  if (settledShare(sibling) <= siblingFairPart + tolerance) return false;
  const left = settledShare(sibling, size, -1);
  const wanted = ownShare - 2 * tolerance;
  if (wanted / weightOf(own) > left / weightOf(sibling)) return false;
  // Otherwise a heavy past user would evict each job that the queue order has just preferred.
  const countsPast = own.parent?.settings.fairShareHalfLifeMs !== undefined;
  return !countsPast || usagePerWeight(own, wanted) <= usagePerWeight(sibling, left);
}

/** The borrowed share after the preemptions in progress, with `change` added or taken away. */
function settledShare(queue: QueueEntry, change: Sum = nothing, sign: 1 | -1 = 1): number {
  const held = (queue.parent?.fairMax ?? []).map(
    (_, type) => settledUsage(queue, type) + sign * amountIn(change, type),
  );
  return borrowedShare(queue, held);
}
