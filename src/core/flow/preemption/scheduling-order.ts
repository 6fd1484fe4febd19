import { groupBy } from "../../base/group-by.js";
import { memberOrder } from "../../index/asks/ask-set.js";
import type { MemberEntry, QueueEntry } from "../../index/entries.js";
import { applicationOrder } from "../../policy/application-order.js";

/** Yields pending asks in the scheduling order of their queues and applications (C-16). */
export function* inSchedulingOrder(
  queue: QueueEntry,
  asks: readonly MemberEntry[],
): Generator<MemberEntry> {
  if (asks.length < 2) yield* asks;
  else if (queue.settings.kind === "leaf") yield* inLeafOrder(queue, asks);
  else {
    const below = groupBy(asks, (ask) => childAbove(queue, ask.app.queue));
    const children = below.size === 1 ? below.keys() : queue.waiting;
    for (const child of children) yield* inSchedulingOrder(child, below.get(child) ?? []);
  }
}

function inLeafOrder(
  { settings }: QueueEntry,
  asks: readonly MemberEntry[],
): readonly MemberEntry[] {
  return [...asks].sort((a, b) => {
    const [first, other] = [a.app.rank, b.app.rank];
    if (a.app === b.app || first === null || other === null) return memberOrder(a, b);
    return applicationOrder(settings, a.app.partition.choices)(first, other);
  });
}

/** The child of a queue whose subtree contains a leaf. */
function childAbove(queue: QueueEntry, leaf: QueueEntry): QueueEntry {
  let child = leaf;
  while (child.parent !== null && child.parent !== queue) child = child.parent;
  return child;
}
