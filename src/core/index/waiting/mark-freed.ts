import type { ApplicationEntry, NodeEntry, PartitionEntry } from "../entries.js";

/** Marks resources as freed in all of an application's scopes. */
export function markScopesFreed({ partition, scopes }: ApplicationEntry): void {
  for (const scope of scopes) partition.waiting.freeScope(scope);
}

/** Reindexes a node and marks its capacity as freed. */
export function refreshFreedNode(partition: PartitionEntry, node: NodeEntry): void {
  partition.nodeIndex.refresh(node);
  markNodeFreed(partition, node);
}

/** Marks a node's capacity as freed. */
export function markNodeFreed(partition: PartitionEntry, node: NodeEntry): void {
  partition.preemptionQueue.hasChanged = true;
  partition.waiting.freeNode(node);
}

/** Marks a change of capacity or quotas, so that infeasible work is checked again. */
export function invalidateFeasibility(partition: PartitionEntry): void {
  partition.emptyCluster = null;
  partition.reservations.invalidateAll();
  partition.waiting.notify("feasibility-changed");
}
