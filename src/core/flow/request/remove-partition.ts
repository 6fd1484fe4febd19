import { ascending, descending } from "../../base/order.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import { dropCapacity, withdrawNode } from "../../ledger/nodes.js";
import { emitQueueEvents } from "../../ledger/queue-events.js";
import type { View } from "../../ledger/view.js";
import { endApplication, statesToFailure } from "./end-application.js";

/**
 * Ends every application of a partition that is not configured any more, in the order of their
 * submission, and then all else that is there.
 */
export function removePartition(view: View, partition: PartitionEntry): void {
  const applications = [...partition.applications.values()];
  for (const app of applications.sort(bySubmission)) {
    endApplication(view, app, {
      states: statesToFailure(view, app),
      cause: "PartitionRemoved",
      message: `Partition ${partition.name} Removed`,
    });
  }
  for (const node of [...partition.nodes.values()].sort(ascending(({ id }) => id))) {
    withdrawNode(view, partition, node);
    dropCapacity(view, partition, node);
  }
  for (const queue of [...partition.queues.values()].sort(descending(({ path }) => path))) {
    emitQueueEvents(partition, queue.settings, "remove");
  }
}

const bySubmission = ascending<ApplicationEntry>((app) => app.submission.sequence);
