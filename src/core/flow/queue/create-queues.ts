import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { findUp } from "../../index/queues/find-up.js";
import { addQueue } from "../../ledger/queues.js";
import type { View } from "../../ledger/view.js";
import { dynamicLeaf, dynamicParent } from "../../model/queue/dynamic-queue.js";
import { recoveryName } from "../../model/queue/names.js";
import type { QueueTemplate } from "../../model/queue/template.js";
import { childPath, recoveryPath } from "../../model/queue/tree.js";
import { type Refusal, refusal } from "../messages/refusal.js";

/** The deepest existing queue on a path. */
export function nearestQueue(partition: PartitionEntry, path: string): QueueEntry {
  let nearest = partition.root;
  for (const name of path.split(".").slice(1)) {
    const child = partition.queues.get(childPath(nearest.path, name));
    if (child === undefined) return nearest;
    nearest = child;
  }
  return nearest;
}

/**
 * Creates the missing dynamic parents and leaf of a path. The recovery queue ignores templates and
 * caps, because running work must be accepted.
 *
 * @param path  a path of valid queue names
 */
export function createQueues(
  view: View,
  partition: PartitionEntry,
  nearest: QueueEntry,
  path: string,
): QueueEntry | Refusal {
  const missing = path.slice(nearest.path.length + 1).split(".");
  const refused = refuseBelow(nearest, path, missing) ?? refuseMore(view, partition, path, missing);
  if (refused !== undefined) return refused;
  let queue = nearest;
  for (const name of missing.slice(0, -1)) {
    queue = addQueue(partition, dynamicParent(childPath(queue.path, name)));
  }
  const template = path === recoveryPath ? null : templateAt(queue);
  return addQueue(partition, dynamicLeaf(path, template));
}

function refuseBelow(
  nearest: QueueEntry,
  path: string,
  missing: readonly string[],
): Refusal | undefined {
  const cannot = (why: string) => refusal("QUEUE_CREATE_FAILED", `${why}: cannot create ${path}`);
  if (nearest.settings.kind === "leaf") return cannot(`${nearest.path} is already a leaf`);
  const draining = findUp(nearest, ({ state }) => state === "Draining");
  if (draining !== undefined) return cannot(`${draining.path} is marked for deletion`);
  if (path !== recoveryPath && missing.includes(recoveryName)) {
    return cannot(`${recoveryName} is reserved`);
  }
  return undefined;
}

/** Rejects new queues beyond the caps. */
function refuseMore(
  { profile }: View,
  { dynamicQueues }: PartitionEntry,
  path: string,
  missing: readonly string[],
): Refusal | undefined {
  const { caps } = profile;
  if (path === recoveryPath) return undefined;
  if (path.split(".").length > caps.queueLevels) {
    return refusal("QUEUE_TOO_DEEP", `more than ${caps.queueLevels} levels: cannot create ${path}`);
  }
  if (missing.length > caps.newQueues) {
    const why = `more than ${caps.newQueues} new queues for one application`;
    return refusal("TOO_MANY_NEW_QUEUES", `${why}: cannot create ${path}`);
  }
  if (dynamicQueues + missing.length <= caps.dynamicQueues) return undefined;
  const why = `more than ${caps.dynamicQueues} dynamic queues`;
  return refusal("TOO_MANY_QUEUES", `${why}: cannot create ${path}`);
}

/** The template in force below a queue: its own, or that of the nearest above. */
export function templateAt(lowest: QueueEntry): QueueTemplate | null {
  return findUp(lowest, ({ settings }) => settings.template !== null)?.settings.template ?? null;
}
