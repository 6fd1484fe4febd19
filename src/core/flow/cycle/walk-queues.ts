import type { QueueEntry } from "../../index/entries.js";
import type { Way } from "../../index/line.js";
import type { Decision } from "./decision.js";

/**
 * Visits queues with active asks depth first, in scheduling order, until one yields a decision.
 * Skips stopped subtrees. Source: C-16, Q-72, Q-87.
 */
export function walkQueues(
  queue: QueueEntry,
  way: Way,
  tryLeaf: (leaf: QueueEntry) => Decision | undefined,
): Decision | undefined {
  if (queue.state === "Stopped") return undefined;
  if (queue.settings.kind === "leaf") return tryLeaf(queue);
  for (const child of workingChildren(queue, way)) {
    const decision = walkQueues(child, way, tryLeaf);
    if (decision !== undefined) return decision;
  }
  return undefined;
}

/** Blocked siblings affect the order of the others. A single active child needs no order. */
function* workingChildren(queue: QueueEntry, way: Way): Generator<QueueEntry> {
  const { below } = queue[way];
  if (below.size <= 1) {
    yield* below;
    return;
  }
  for (const child of queue.waiting) if (below.has(child)) yield child;
}
