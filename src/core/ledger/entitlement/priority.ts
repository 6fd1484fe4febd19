import { type Demand, isSurplus } from "../../index/asks/demand.js";
import type { QueueEntry } from "../../index/entries.js";
import { contains } from "../../index/queues/find-up.js";
import { couldReclaimFrom } from "./fair-share.js";
import { hasBetterGuarantee, isGuaranteedAgainst } from "./guarantees.js";

/**
 * Compares the priorities of two demands where their leaves branch, after the offsets and fences on
 * the way up. Positive: `a` is higher.
 */
export function comparePriority(a: Demand, b: Demand): number {
  return priorityLead(a.priority, a.app.queue, b.priority, b.app.queue);
}

/**
 * Compares the highest priority among a leaf's pending asks with a demand's, where their queues
 * branch.
 */
export function compareHighestPriority(
  leaf: QueueEntry,
  { app: { queue }, priority }: Demand,
): number {
  return priorityLead(leaf.priorities.highest, leaf, priority, queue);
}

/**
 * Returns by how much the priority `own` of `queue` exceeds the priority `rival` of `other` where
 * the two branch. Each step moves the queue with the longer path up, as it cannot be the ancestor.
 */
function priorityLead(own: number, queue: QueueEntry, rival: number, other: QueueEntry): number {
  if (queue === other) return own - rival;
  return queue.path.length < other.path.length
    ? priorityLead(own, queue, priorityAbove(rival, other), other.parent ?? queue)
    : priorityLead(priorityAbove(own, queue), queue.parent ?? other, rival, other);
}

/** Returns a priority as the queue's parent sees it: with the offset added, or only the offset. */
function priorityAbove(priority: number, { settings }: QueueEntry): number {
  return settings.priorityOffset + (settings.priorityPolicy === "fence" ? 0 : priority);
}

/** A priority of a leaf after the offsets and fences below the queue that also contains `other`. */
export function priorityAgainst(priority: number, leaf: QueueEntry, other: QueueEntry): number {
  let effective = priority;
  for (
    let queue: QueueEntry | null = leaf;
    queue !== null && !contains(queue, other);
    queue = queue.parent
  )
    effective = priorityAbove(effective, queue);
  return effective;
}

/** Whether a demand is within a guarantee against a borrower of equal or lower priority. */
export function outranksByGuarantee(demand: Demand, other: Demand): boolean {
  return hasBetterGuarantee(demand, other) && comparePriority(demand, other) >= 0;
}

/** Whether a preemptor could evict another demand as soon as that had started. */
export function couldEvict(preemptor: Demand, other: Demand): boolean {
  const { queue } = preemptor.app;
  if (queue === other.app.queue) {
    const surplusOf = (demand: Demand): number => Number(isSurplus(demand));
    const lead = preemptor.priority - other.priority || surplusOf(other) - surplusOf(preemptor);
    return queue.settings.preemptsWithinQueue === true && lead > 0;
  }
  if (comparePriority(preemptor, other) < 0 || isGuaranteedAgainst(other, queue)) return false;
  return (
    isGuaranteedAgainst(preemptor, other.app.queue) ||
    couldReclaimFrom(other, queue, preemptor.total)
  );
}
