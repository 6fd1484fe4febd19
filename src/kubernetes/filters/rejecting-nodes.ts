import type { ConditionsHost } from "../../constraints/index.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

// A node whose kubelet rejects pods stays empty, so it would get every replacement too. A tenant
// can provoke a rejection, so only its own namespace avoids the node, and only if another fits.

const avoidMs = 300_000;

/** More than the affinity weights and soft taints of a pod usually add up to. */
const penalty = 10_000;

/** Notes that a pod has just been rejected by its kubelet. */
export function noteRejectingNode(book: ClusterBook, { namespace, nodeName }: PodFacts): void {
  if (nodeName === null) return;
  const nodes = book.rejectingNodes.get(namespace) ?? new Map<string, number>();
  book.rejectingNodes.set(namespace, nodes.set(nodeName, book.now + avoidMs));
}

/** Ranks last the nodes that have recently rejected a pod of the same namespace. */
export function rejectionHost(book: ClusterBook): ConditionsHost {
  const { rejectingNodes } = book;
  return {
    conditionsOf: (ask) => {
      if (rejectingNodes.size === 0) return null;
      const namespace = findMember(book, ask)?.facts.namespace ?? "";
      const nodes = rejectingNodes.get(namespace);
      for (const [name, until] of nodes ?? []) if (until <= book.now) nodes?.delete(name);
      if (!nodes?.size) {
        rejectingNodes.delete(namespace);
        return null;
      }
      const names = new Set(nodes.keys());
      return {
        key: JSON.stringify(["rejecting", ...names]),
        ignoresMembers: true,
        cacheKey: "any node",
        refuse: () => undefined,
        score: ({ id }) => (names.has(id) ? -penalty : 0),
      };
    },
  };
}
