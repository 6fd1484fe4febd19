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
  const { below } = queue[stage];
  if (below.size === 0) return undefined;
  // Blocked siblings affect the order of the others. A single active child needs no order.
  if (below.size === 1) {
    const [only] = below;
    return only && walkQueues(only, stage, tryLeaf);
  }
  const { waiting } = queue;
  for (let i = 0, child = waiting.at(0); child !== undefined; child = waiting.at(++i)) {
    const result = below.has(child) ? walkQueues(child, stage, tryLeaf) : undefined;
    if (result !== undefined) return result;
  }
  return undefined;
}
