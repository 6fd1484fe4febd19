import type { ClusterBook } from "./cluster-book.js";
import type { Pod } from "./entries.js";

/** Whether a pod is unbound and nothing about the pod itself keeps it from being scheduled. */
export function isSchedulable(book: ClusterBook, { facts, releaseType, refusal }: Pod): boolean {
  const { nodeName, hasEnded, isLeaving, isGated, unsupported, claims } = facts;
  if (nodeName !== null || hasEnded || isLeaving || isGated) return false;
  if (unsupported !== null || releaseType !== null || refusal !== null) return false;
  return claims === undefined || typeof book.storage.resolve(facts) !== "string";
}

/** Whether a pod is bound to a node that exists, and is not being deleted. */
export function isRunning({ nodes }: ClusterBook, { facts, releaseType }: Pod): boolean {
  const { nodeName, hasEnded, isLeaving } = facts;
  return (
    !hasEnded && !isLeaving && releaseType === null && nodes.get(nodeName ?? "")?.facts != null
  );
}

/** Whether the core has placed a pod and its binding has not been observed yet. */
export function isBinding({ facts, held, releaseType }: Pod): boolean {
  const { nodeName, hasEnded, isLeaving } = facts;
  return (
    held.as === "allocation" && nodeName === null && !hasEnded && !isLeaving && releaseType === null
  );
}

/** Whether a pod runs or is being bound. */
export function isPlaced(book: ClusterBook, pod: Pod): boolean {
  return isRunning(book, pod) || isBinding(pod);
}
