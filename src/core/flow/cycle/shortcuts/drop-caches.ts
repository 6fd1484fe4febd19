import { requeueFiltered } from "../../../index/asks/reindex.js";
import type { PartitionEntry } from "../../../index/entries.js";
import { requeue } from "../../../index/waiting/wait-list.js";
import type { View } from "../../../ledger/view.js";

/** Before a decision, forgets what the shortcuts that are turned off have remembered. */
export function dropCaches(view: View, partition: PartitionEntry): void {
  const { shortcuts } = view;
  const { reservations, queues } = partition;
  if (!shortcuts.waitLists) {
    requeueFiltered(partition);
    for (const { askClasses, gate } of queues.values())
      for (const waiter of [...askClasses.values(), gate])
        if (waiter.waitEntries.length > 0) requeue(waiter);
  }
  if (!shortcuts.eligibleNodes) view.eligibleNodes?.clear();
  if (!shortcuts.keptForecasts) reservations.forecasts.clear();
  if (!shortcuts.duePreemptors) partition.duePreemptors = undefined;
  if (!shortcuts.victimLists) for (const queue of queues.values()) queue.victims = null;
}
