import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { childPath } from "../../model/queue/tree.js";

/** The deepest existing queue on a path. Source: Q-101. */
export function nearestQueue(partition: PartitionEntry, path: string): QueueEntry {
  let nearest = partition.root;
  for (const name of path.split(".").slice(1)) {
    const child = partition.queues.get(childPath(nearest.path, name));
    if (child === undefined) return nearest;
    nearest = child;
  }
  return nearest;
}
