import { type ClusterBook, groupKeyOf } from "../cluster-book.js";
import { type GroupFormat, groupApplicationID, groupKey } from "../declarations/pod-group-spec.js";
import type { PodFacts } from "../read-pod.js";
import type { Unit } from "./units.js";

/** Native groups are planned per namespace, and those of other formats one by one. */
export function treeKeyOf(namespace: string, name: string, format?: GroupFormat): string {
  return format === undefined || format === "composite"
    ? namespace
    : groupKey(namespace, name, format);
}

/** The ID of the `GroupNode` of a pod that names a PodGroup. */
export function groupIDOf({ namespace, podGroup, podGroupFormat, subgroup }: PodFacts): string {
  const id = groupApplicationID(namespace, podGroup ?? "", podGroupFormat);
  return subgroup === undefined ? id : `${id}/${subgroup}`;
}

/** The unit of a pod whose PodGroup has a parent or subgroups. */
export function findUnit({ units }: ClusterBook, pod: PodFacts): Unit | undefined {
  if (pod.podGroup === null) return undefined;
  return units.get(treeKeyOf(pod.namespace, pod.podGroup, pod.podGroupFormat))?.get(groupIDOf(pod));
}

/** Has the units of a pod's tree planned again, if it is in one. */
export function markTreeDirty({ podGroups, dirty }: ClusterBook, pod: PodFacts): void {
  const group = podGroups.get(groupKeyOf(pod));
  if (group?.parent || group?.subgroups)
    dirty.trees.add(treeKeyOf(group.namespace, group.name, group.format));
}
