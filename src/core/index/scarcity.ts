import { isEmpty, type Sum } from "../model/resources/amounts.js";
import { Door } from "./door.js";
import type { Account, ApplicationEntry, NodeEntry, PartitionEntry } from "./entries.js";

/**
 * What may be short at an account: a resource type by its number, a place among those that may
 * run, the end of another application's start (StateAware), that of another gang's, or the
 * guarantee that confines never-preemptible work.
 */
export type Scarce = number | "place" | "start" | "gang" | "guarantee";

/** How much of something an account still has, owed or not. */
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

/** How much of a type an account may hold; root's ceiling is the cluster, which names them all. */
export function ceilingOf({ max, isCluster }: Account, type: number): number {
  return max?.[type] ?? (isCluster ? 0 : Number.POSITIVE_INFINITY);
}

/** The door at an account for those who lack one thing there. */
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

/** Notes the same of all accounts of an application. */
export function easeAccounts({ partition, accounts }: ApplicationEntry): void {
  for (const account of accounts) partition.waiting.freeAccount(account);
}

/** Files a node under the room that it has now, and notes that it may be more than before. */
export function refreshPlace(partition: PartitionEntry, node: NodeEntry): void {
  partition.nodeIndex.refresh(node);
  easeNode(partition, node);
}

/** Notes that a node may have more room than before. */
export function easeNode(partition: PartitionEntry, node: NodeEntry): void {
  partition.search.hasChanged = true;
  partition.waiting.freeNode(node);
}

/** Notes that more may be had than before, or less: who was out of reach is looked at again. */
export function changeReach(partition: PartitionEntry): void {
  partition.emptyCluster = null;
  partition.reservations.invalidateAll();
  partition.waiting.forClusterChange.open(0);
}

/** True when a node has the room, whether or not it takes anything new. Source: C-01. */
export function fitsOn(node: NodeEntry, { types, amounts }: Sum): boolean {
  for (let i = 0; i < types.length; i++) {
    if ((amounts[i] ?? 0) > freeOn(node, types[i] ?? 0)) return false;
  }
  return true;
}

/** True when a node could hold a size if nothing but foreign load stood on it. */
export function couldHold(
  { total, occupied }: Pick<NodeEntry, "total" | "occupied">,
  { types, amounts }: Sum,
): boolean {
  return types.every((type, i) => (amounts[i] ?? 0) <= (total[type] ?? 0) - (occupied[type] ?? 0));
}

/** How much of a type a node has free; negative where it holds more than it has. */
export function freeOn({ total, allocated, occupied }: NodeEntry, type: number): number {
  return (total[type] ?? 0) - (allocated[type] ?? 0) - (occupied[type] ?? 0);
}
