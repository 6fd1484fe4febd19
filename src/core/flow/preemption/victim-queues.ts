import type { MemberEntry, QueueEntry } from "../../index/entries.js";
import { maximumAt } from "../../index/queues/headroom.js";
import { type Amounts, addTo, type Size } from "../../model/resources/amounts.js";

/** An ask's victim queues, each with the highest priority that it may preempt there. */
export type VictimQueues = ReadonlyMap<QueueEntry, number>;

/**
 * Finds an ask's victim queues. The search goes up to the first preemption fence or full queue,
 * because only victims below that one help.
 */
export function victimQueuesOf({ app, shape, size }: MemberEntry): VictimQueues {
  return victimQueuesFrom(app.queue, shape.priority, (queue) => isFull(queue, size));
}

/**
 * Finds the other leaves that a priority can preempt, up to a preemption fence or the first queue
 * for which `isTop` holds. On the way up, offsets shift the priority and priority fences replace
 * it.
 */
function victimQueuesFrom(
  leaf: QueueEntry,
  priority: number,
  isTop: (queue: QueueEntry) => boolean,
): VictimQueues {
  const priorities = new Map<QueueEntry, number>();
  let above = priority;
  let top = leaf;
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    const { priorityPolicy, priorityOffset, preemptionPolicy } = queue.settings;
    above = priorityPolicy === "fence" ? priorityOffset : above + priorityOffset;
    priorities.set(queue, above);
    top = queue;
    if (preemptionPolicy === "fence" || isTop(queue)) break;
  }
  const victimQueues = new Map<QueueEntry, number>();
  addLeaves(victimQueues, top, above, priorities);
  victimQueues.delete(leaf);
  return victimQueues;
}

/**
 * The other leaves from which a demand may take victims, up to a preemption fence. Priorities are
 * compared where two leaves branch, as in the queue order: the offset of a common ancestor applies
 * to both sides.
 *
 * @param includes  whether to look below a sibling of the leaf or of one of its ancestors
 */
export function reachableLeaves(
  leaf: QueueEntry,
  priority: number,
  includes?: (sibling: QueueEntry) => boolean,
): VictimQueues {
  const priorities = new Map<QueueEntry, number>([[leaf, priority]]);
  let [top, inside] = [leaf, priority];
  for (; top.parent !== null && top.settings.preemptionPolicy !== "fence"; top = top.parent) {
    inside = top.settings.priorityOffset + (top.settings.priorityPolicy === "fence" ? 0 : inside);
    priorities.set(top.parent, inside);
  }
  const leaves = new Map<QueueEntry, number>();
  addLeaves(leaves, top, inside, priorities, includes);
  leaves.delete(leaf);
  return leaves;
}

/**
 * Adds the leaves below a queue to `victimQueues`, except those with preemption disabled.
 *
 * @param highest  the highest priority that may be preempted in `queue`
 * @param priorities  that priority for each queue on the preemptor's own path
 */
function addLeaves(
  victimQueues: Map<QueueEntry, number>,
  queue: QueueEntry,
  highest: number,
  priorities: ReadonlyMap<QueueEntry, number>,
  includes?: (sibling: QueueEntry) => boolean,
): void {
  if (queue.settings.kind === "leaf") {
    if (queue.settings.preemptionPolicy !== "disabled") victimQueues.set(queue, highest);
    return;
  }
  for (const child of queue.children) {
    const own = priorities.get(child);
    if (own !== undefined) addLeaves(victimQueues, child, own, priorities, includes);
    else if (includes?.(child) !== false) {
      const below = highestBelow(child, highest);
      if (below !== undefined) addLeaves(victimQueues, child, below, priorities);
    }
  }
}

/**
 * Converts the highest preemptable priority in a parent to that in its child. A priority fence
 * gives its whole subtree one priority, so the result is infinite, or undefined if that priority is
 * too high.
 */
function highestBelow({ settings }: QueueEntry, highest: number): number | undefined {
  const { priorityPolicy, priorityOffset } = settings;
  if (highest === Number.POSITIVE_INFINITY) return highest;
  if (priorityPolicy === "default") return highest - priorityOffset;
  return priorityOffset > highest ? undefined : Number.POSITIVE_INFINITY;
}

/** Whether this queue's usage plus the ask would exceed its maximum or that of an ancestor. */
function isFull(queue: QueueEntry, size: Size): boolean {
  const used: Amounts = [...queue.allocated];
  addTo(used, size);
  return used.some((amount, type) => amount > lowestMaximum(queue, type));
}

function lowestMaximum(queue: QueueEntry, type: number): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (let above: QueueEntry | null = queue; above !== null; above = above.parent) {
    lowest = Math.min(lowest, maximumAt(above, type));
  }
  return lowest;
}
