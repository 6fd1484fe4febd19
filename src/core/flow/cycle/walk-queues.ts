import type { Stage } from "../../index/asks/ask-class.js";
import type { QueueEntry } from "../../index/entries.js";

/**
 * Visits queues with active asks depth first, in scheduling order, until one yields a result.
 * Skips stopped subtrees. Source: C-16, Q-72, Q-87.
 */
export function walkQueues<Result>(
  queue: QueueEntry,
  stage: Stage,
  tryLeaf: (leaf: QueueEntry) => Result | undefined,
): Result | undefined {
  if (queue.state === "Stopped") return undefined;
  if (queue.settings.kind === "leaf") return tryLeaf(queue);
  for (const child of activeChildren(queue, stage)) {
    const result = walkQueues(child, stage, tryLeaf);
    if (result !== undefined) return result;
  }
  return undefined;
}

/** Blocked siblings affect the order of the others. A single active child needs no order. */
function* activeChildren(queue: QueueEntry, stage: Stage): Generator<QueueEntry> {
  const { below } = queue[stage];
  if (below.size <= 1) {
    // A copy, because the visit may remove the child and add it again.
    yield* [...below];
    return;
  }
  for (const child of queue.waiting) if (below.has(child)) yield child;
}
