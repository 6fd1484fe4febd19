import { ascending, compare } from "../../base/order.js";
import type { PartitionEntry } from "../../index/entries.js";
import { emitQueueEvents, emitSettingsEvents } from "../../ledger/queue-events.js";
import type { View } from "../../ledger/view.js";
import type { Application } from "../../model/application/application.js";
import { findPartition, type Partition } from "../../model/partition/partition.js";
import { pathToRoot } from "../../model/queue/tree.js";
import { isZero, plus } from "../../model/resources/resources.js";

/**
 * Emits the events of a reload by comparing rows.
 *
 * @param before  the partitions before the reload
 */
export function emitReloadEvents(view: View, before: readonly Partition[]): void {
  if (view.events === null) return;
  for (const partition of view.partitions) {
    const old = findPartition({ partitions: before }, partition.name);
    const now = findPartition(view.state, partition.name);
    if (now === undefined) continue;
    emitChangedQueueEvents(partition, old, now);
    if (old?.applications === now.applications) continue;
    for (const app of [...now.applications.rows()].sort(bySubmission)) {
      emitRechargeEvents(partition, old?.applications.get(app.id)?.group ?? null, app);
    }
  }
}

const bySubmission = ascending<Application>((app) => app.submission.sequence);

/**
 * Emits the events for the queues that a reload has removed, added or changed. Children are removed
 * before their parents and added after them.
 */
function emitChangedQueueEvents(
  partition: PartitionEntry,
  old: Partition | undefined,
  now: Partition,
): void {
  const known = [...(old?.queues.keys() ?? [])].sort(compare);
  for (const path of known.reverse()) {
    const queue = old?.queues.get(path);
    if (queue && !now.queues.has(path)) emitQueueEvents(partition, queue.settings, "remove");
  }
  for (const path of [...now.queues.keys()].sort(compare)) {
    const [queue, before] = [now.queues.get(path), old?.queues.get(path)];
    if (queue && before) emitSettingsEvents(partition, before.settings, queue.settings);
    else if (queue) emitQueueEvents(partition, queue.settings, "add");
  }
}

/**
 * Emits the events for an application that a reload has moved from the user group `old` to another.
 * All its usage moves with it.
 */
function emitRechargeEvents({ note }: PartitionEntry, old: string | null, app: Application): void {
  if (old === app.group) return;
  const used = plus(app.allocated, app.allocatedPlaceholder);
  const moves = [
    { group: old, link: "remove", use: "remove" },
    { group: app.group, link: "set", use: "add" },
  ] as const;
  for (const { group: objectID, link, use } of moves) {
    if (objectID === null) continue;
    const named = { kind: "group", objectID } as const;
    note?.({ ...named, change: link, detail: "UG_APP_LINK", referenceID: app.id });
    if (isZero(used)) continue;
    for (const referenceID of pathToRoot(app.submission.queue)) {
      note?.({ ...named, change: use, detail: "UG_GROUP_RESOURCE", referenceID, resources: used });
    }
  }
}
