import { refuseNode } from "../../constraints/index.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

/**
 * Why the node of a DaemonSet pod rejects it regardless of other pods. Such a pod is kept out of
 * the core, which would reserve the node and preempt for it in vain.
 */
export function findNodeRefusal(
  { nodes }: ClusterBook,
  { requiredNode, constraints }: PodFacts,
): string | undefined {
  const node = requiredNode === null ? null : nodes.get(requiredNode)?.facts;
  if (node == null) return undefined;
  const refusal = refuseNode(constraints ?? {}, { id: node.name, ...node });
  return refusal && `${node.name}, its required node, refuses it: ${refusal}`;
}
