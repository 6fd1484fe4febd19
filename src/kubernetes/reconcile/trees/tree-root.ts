import { type ClusterBook, groupKeyOf } from "../../cache/cluster-book.js";
import { maxGroupDepth } from "../../objects/declarations/gang.js";
import { groupApplicationID, groupKey } from "../../objects/declarations/pod-group-spec.js";
import type { PodGroupFacts } from "../../objects/declarations/read-pod-group.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/** The `groupKey` of the CompositePodGroup that a group names. */
export function parentKeyOf(group: PodGroupFacts | null | undefined): string | undefined {
  return group?.parent && groupKey(group.namespace, group.parent, "composite");
}

/**
 * The group that is the application of a pod: the outermost one that declares a gang, or else the
 * pod's own. The children of a CompositePodGroup with the basic policy are independent. Undefined
 * if a group on the way is missing, or the groups form a cycle.
 */
export function findRoot(book: ClusterBook, pod: PodFacts): PodGroupFacts | undefined {
  let group = book.podGroups.get(groupKeyOf(pod));
  let root = group;
  for (let depth = 0; group !== undefined && depth <= maxGroupDepth; depth++) {
    if (group.gang !== null || group.unsupported !== null) root = group;
    const parent = parentKeyOf(group);
    if (parent === undefined) return root;
    group = book.podGroups.get(parent);
  }
  return undefined;
}

/** The application ID of a pod that names a PodGroup. */
export function groupIDOf(book: ClusterBook, pod: PodFacts): string {
  const root = findRoot(book, pod);
  return root?.format === "composite"
    ? groupApplicationID(root.namespace, root.name, root.format)
    : groupApplicationID(pod.namespace, pod.podGroup ?? "", pod.podGroupFormat);
}

/** Whether a group has child groups or subgroups. */
export function hasChildren(group: PodGroupFacts | null | undefined): boolean {
  return group?.format === "composite" || group?.subgroups !== undefined;
}
