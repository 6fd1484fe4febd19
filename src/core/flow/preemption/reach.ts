import type { MemberEntry, QueueEntry } from "../../index/entries.js";
import { ceilingOf } from "../../index/scarcity.js";
import { type Amounts, addTo, type Size } from "../../model/resources/amounts.js";

/** An ask's victim queues, each with the highest priority that it may preempt there. */
export type Reach = ReadonlyMap<QueueEntry, number>;

/**
 * Finds an ask's victim queues. The search goes up to the first preemption fence or full queue,
 * because only victims below that one help. Source: C-155 to C-157.
 */
export function reachOf({ app, shape, size }: MemberEntry): Reach {
  return reachFrom(app.queue, shape.priority, (queue) => isFull(queue, size));
}

/** The other leaves in reach of a priority, up to a preemption fence or the queue that `isTop`. */
export function reachFrom(
  leaf: QueueEntry,
  priority: number,
  isTop: (queue: QueueEntry) => boolean = () => false,
): Reach {
  const urgency = new Map<QueueEntry, number>();
  let above = priority;
  let top = leaf;
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    const { priorityPolicy, priorityOffset, preemptionPolicy } = queue.settings;
    above = priorityPolicy === "fence" ? priorityOffset : above + priorityOffset;
    urgency.set(queue, above);
    top = queue;
    if (preemptionPolicy === "fence" || isTop(queue)) break;
  }
  const reach = new Map<QueueEntry, number>();
  addLeaves(reach, top, above, urgency);
  reach.delete(leaf);
  return reach;
}

function addLeaves(
  reach: Map<QueueEntry, number>,
  queue: QueueEntry,
  highest: number,
  urgency: ReadonlyMap<QueueEntry, number>,
): void {
  if (queue.settings.kind === "leaf") {
    if (queue.settings.preemptionPolicy !== "disabled") reach.set(queue, highest);
    return;
  }
  for (const child of queue.children) {
    const below = urgency.get(child) ?? highestBelow(child, highest);
    if (below !== undefined) addLeaves(reach, child, below, urgency);
  }
}

/** A priority fence gives its whole subtree one priority. Undefined if that exceeds the ask's. */
function highestBelow({ settings }: QueueEntry, highest: number): number | undefined {
  const { priorityPolicy, priorityOffset } = settings;
  if (highest === Number.POSITIVE_INFINITY) return highest;
  if (priorityPolicy === "default") return highest - priorityOffset;
  return priorityOffset > highest ? undefined : Number.POSITIVE_INFINITY;
}

/** Whether the ask would exceed this queue's own maximum. */
function isFull(queue: QueueEntry, size: Size): boolean {
  const held: Amounts = [...queue.allocated];
  addTo(held, size);
  return held.some((amount, type) => amount > lowestCeiling(queue, type));
}

function lowestCeiling(queue: QueueEntry, type: number): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (let above: QueueEntry | null = queue; above !== null; above = above.parent) {
    lowest = Math.min(lowest, ceilingOf(above, type));
  }
  return lowest;
}
