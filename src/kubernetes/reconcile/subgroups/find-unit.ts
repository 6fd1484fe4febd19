import { type ClusterBook, groupKeyOf } from "../../cache/cluster-book.js";
import { maxGroupDepth } from "../../objects/declarations/gang.js";
import { groupApplicationID, groupKey } from "../../objects/declarations/pod-group-spec.js";
import type { PodGroupFacts } from "../../objects/declarations/read-pod-group.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import type { Assignment, Unit } from "./units.js";

/** The `groupKey` of the CompositePodGroup that a group names. */
export function parentKeyOf(group: PodGroupFacts | null | undefined): string | undefined {
  return group?.parent && groupKey(group.namespace, group.parent, "composite");
}

/** The `groupKey` of the outermost group around this one, which need not exist. */
export function treeKeyOf(book: ClusterBook, key: string, depth = 0): string {
  const parent = parentKeyOf(book.podGroups.get(key));
  return parent && depth < maxGroupDepth ? treeKeyOf(book, parent, depth + 1) : key;
}

/** The ID of the `GroupNode` of a pod that names a PodGroup. */
export function groupIDOf({ namespace, podGroup, podGroupFormat, subgroup }: PodFacts): string {
  const id = groupApplicationID(namespace, podGroup ?? "", podGroupFormat);
  return subgroup === undefined ? id : `${id}/${subgroup}`;
}

/** The assignment of a pod whose PodGroup has a parent or subgroups. */
export function findAssignment(book: ClusterBook, pod: PodFacts): Assignment | undefined {
  if (pod.podGroup === null || book.units.size === 0) return undefined;
  return book.units.get(treeKeyOf(book, groupKeyOf(pod)))?.get(groupIDOf(pod));
}

/** The unit of such a pod. */
export function findUnit(book: ClusterBook, pod: PodFacts): Unit | undefined {
  return findAssignment(book, pod)?.unit;
}

/** Has the units of a group's tree planned again, if it is in one. */
export function markTreeDirty(book: ClusterBook, key: string): void {
  const group = book.podGroups.get(key);
  if (group?.parent || group?.subgroups || group?.format === "composite")
    book.dirty.trees.add(treeKeyOf(book, key));
}
