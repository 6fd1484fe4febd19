import { isEmpty, type Sum } from "../model/resources/amounts.js";
import type { ApplicationEntry, NodeEntry, PartitionEntry, QuotaScope } from "./entries.js";
import { WaitList } from "./waiting/wait-list.js";

/**
 * What may be short at a quota scope: a resource type by its number, a place among those that may
 * run, the end of another application's start (StateAware), that of another gang's, or the
 * guarantee that confines never-preemptible work.
 */
export type BlockingResource = number | "slot" | "start" | "gang" | "guarantee";

/** A scope's remaining amount of a resource, ignoring quota reserved for gangs. */
export function headroomAt(scope: QuotaScope, resource: BlockingResource): number {
  const free = Number.POSITIVE_INFINITY;
  if (resource === "slot") {
    return scope.maxApplications === 0 ? free : scope.maxApplications - scope.slotsTaken;
  }
  if (resource === "start") return scope.starting === 0 ? free : 0;
  // Checked again whenever the queue releases anything.
  if (resource === "guarantee") return free;
  if (resource === "gang") return isEmpty(scope.gangReserved) ? free : 0;
  return (
    maximumOf(scope, resource) - (scope.allocated[resource] ?? 0) - (scope.nominated[resource] ?? 0)
  );
}

/** A scope's maximum for a type. Root limits every type to the cluster's capacity. */
export function maximumOf({ max, isCluster }: QuotaScope, type: number): number {
  return max?.[type] ?? (isCluster ? 0 : Number.POSITIVE_INFINITY);
}

/** A scope's wait list for one blocking resource. */
export function waitListAt(scope: QuotaScope, resource: BlockingResource): WaitList {
  return waitListIn(scope.waitLists, resource);
}

/** The wait list of a key, created on first use. */
export function waitListIn<Key>(waitLists: Map<Key, WaitList>, key: Key): WaitList {
  const known = waitLists.get(key);
  if (known !== undefined) return known;
  const waitList = new WaitList();
  waitLists.set(key, waitList);
  return waitList;
}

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
  partition.waiting.forClusterChange.requeueUpTo(0);
}

/** Whether a size fits a node's free capacity, even if the node is unschedulable. Source: C-01. */
export function fitsOn(node: NodeEntry, { types, amounts }: Sum): boolean {
  for (let i = 0; i < types.length; i++) {
    if ((amounts[i] ?? 0) > freeOn(node, types[i] ?? 0)) return false;
  }
  return true;
}

/** Whether a size would fit a node with only its foreign allocations. */
export function couldHold(
  { total, occupied }: Pick<NodeEntry, "total" | "occupied">,
  { types, amounts }: Sum,
): boolean {
  return types.every((type, i) => (amounts[i] ?? 0) <= (total[type] ?? 0) - (occupied[type] ?? 0));
}

/** A node's free amount of a type; negative if it is overcommitted. */
export function freeOn({ total, allocated, occupied }: NodeEntry, type: number): number {
  return (total[type] ?? 0) - (allocated[type] ?? 0) - (occupied[type] ?? 0);
}
