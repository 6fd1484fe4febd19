// A user with the role `edit` writes the pods and PodGroups of a namespace, but neither the
// Namespace nor a PriorityClass. So a right that a pod or group claims is checked here.

import type { PodFacts } from "../objects/pods/read-pod.js";
import { type ClusterBook, groupKeyOf } from "./cluster-book.js";

/**
 * The node on which a DaemonSet pod may preempt regardless of guarantees. Null outside privileged
 * namespaces, because any pod can name a DaemonSet as its owner, or a system priority class.
 */
export function grantedNodeOf(book: ClusterBook, pod: PodFacts): string | null {
  const { requiredNode, namespace } = pod;
  if (requiredNode === null) return null;
  const isPrivileged = namespace === "kube-system" || book.namespaces.get(namespace)?.isPrivileged;
  return isPrivileged ? requiredNode : null;
}

/**
 * The priority of a pod, and whether it is preempted last. The class of its PodGroup can lower both
 * but not raise them, because a ResourceQuota on a priority class covers only pods.
 */
export function grantedPriorityOf(
  book: ClusterBook,
  pod: PodFacts,
): { readonly priority: number; readonly isSpared: boolean } {
  const own = pod.priorityClassName ?? "";
  const ofGroup = book.podGroups.get(groupKeyOf(pod))?.priorityClassName ?? "";
  return {
    priority: Math.min(pod.priority, book.priorities.get(ofGroup) ?? pod.priority),
    isSpared: book.sparedClasses.has(own) && book.sparedClasses.has(ofGroup || own),
  };
}
