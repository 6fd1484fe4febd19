import { isEmpty, type Sum } from "../model/resources/amounts.js";
import { Door } from "./door.js";
import type { Account, ApplicationEntry, NodeEntry, PartitionEntry } from "./entries.js";

/**
 * What may be short at an account: a resource type by its number, a place among those that may
 * run, the end of another application's start (StateAware), that of another gang's, or the
 * guarantee that confines never-preemptible work.
 */
export type Scarce = number | "place" | "start" | "gang" | "guarantee";

/** A scope's remaining amount of a resource, ignoring quota reserved for gangs. */
export function roomAt(account: Account, what: Scarce): number {
  const free = Number.POSITIVE_INFINITY;
  if (what === "place") {
    return account.maxApplications === 0 ? free : account.maxApplications - account.placesTaken;
  }
  if (what === "start") return account.starting === 0 ? free : 0;
  // Checked again whenever the queue releases anything.
  if (what === "guarantee") return free;
  if (what === "gang") return isEmpty(account.owed) ? free : 0;
  return ceilingOf(account, what) - (account.allocated[what] ?? 0) - (account.nominated[what] ?? 0);
}

/** A scope's maximum for a type. Root limits every type to the cluster's capacity. */
export function ceilingOf({ max, isCluster }: Account, type: number): number {
  return max?.[type] ?? (isCluster ? 0 : Number.POSITIVE_INFINITY);
}

/** A scope's wait list for one blocking resource. */
export function doorAt(account: Account, what: Scarce): Door {
  return doorIn(account.doors, what);
}

/** The wait list of a key, created on first use. */
export function doorIn<Key>(doors: Map<Key, Door>, key: Key): Door {
  const known = doors.get(key);
  if (known !== undefined) return known;
  const door = new Door();
  doors.set(key, door);
  return door;
}

/** Marks resources as freed in all of an application's scopes. */
export function easeAccounts({ partition, accounts }: ApplicationEntry): void {
  for (const account of accounts) partition.waiting.freeAccount(account);
}

/** Reindexes a node and marks its capacity as freed. */
export function refreshPlace(partition: PartitionEntry, node: NodeEntry): void {
  partition.nodeIndex.refresh(node);
  easeNode(partition, node);
}

/** Marks a node's capacity as freed. */
export function easeNode(partition: PartitionEntry, node: NodeEntry): void {
  partition.search.hasChanged = true;
  partition.waiting.freeNode(node);
}

/** Marks a change of capacity or quotas, so that infeasible work is checked again. */
export function changeReach(partition: PartitionEntry): void {
  partition.emptyCluster = null;
  partition.reservations.invalidateAll();
  partition.waiting.forClusterChange.open(0);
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
