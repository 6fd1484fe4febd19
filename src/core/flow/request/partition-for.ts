import type { PartitionEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";
import { type Refusal, refusal } from "../messages/refusal.js";

/** A request's partition, or a rejection if it is unknown. */
export function partitionFor(view: View, name: string | undefined): PartitionEntry | Refusal {
  const partition = findPartition(view, name);
  if (partition !== undefined) return partition;
  return refusal("PARTITION_UNKNOWN", `failed to find partition ${name ?? "default"}`);
}

/** A new member's partition, or a rejection if it is unknown or stopped. */
export function openPartitionFor(view: View, name: string | undefined): PartitionEntry | Refusal {
  const partition = partitionFor(view, name);
  return "state" in partition && partition.state === "Stopped" ? stopped(partition) : partition;
}

/** The rejection for a partition that is not active, and so takes no new nodes or applications. */
export function stopped(partition: PartitionEntry): Refusal {
  return refusal("PARTITION_STOPPED", `partition ${partition.name} is stopped`);
}
