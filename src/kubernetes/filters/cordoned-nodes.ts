import type { ConditionsHost } from "../../constraints/index.js";
import { refuseLabels } from "../../constraints/node-rules.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import { toleratesCordon } from "../cache/cordons.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

/** Less than any affinity weight, so that it only breaks ties. */
const cordonPenalty = 0.5;

/**
 * Creates the node score by which a pod that tolerates the cordon still prefers a node that is not
 * about to be drained.
 */
export function cordonHost(book: ClusterBook): ConditionsHost {
  const { cordons, nodes } = book;
  return {
    conditionsOf: (ask) => {
      if (cordons.nodes.size === 0 || !cordons.isAnyTolerated) return null;
      if (!toleratesCordon(findMember(book, ask)?.facts.constraints ?? null)) return null;
      return {
        key: "tolerates the cordon",
        ignoresMembers: true,
        cacheKey: "any node",
        refuse: () => undefined,
        score: ({ id }) => (nodes.get(id)?.facts?.isSchedulable ? 0 : -cordonPenalty),
      };
    },
  };
}

/**
 * Finds a cordoned node that a pod selects but does not tolerate. The core treats such a node as
 * drained, so its pending reasons omit it.
 */
export function findSelectedCordonedNode(
  { cordons }: ClusterBook,
  { constraints }: PodFacts,
): string | undefined {
  if (!constraints?.nodeSelector && !constraints?.affinity?.nodeAffinity) return undefined;
  if (toleratesCordon(constraints)) return undefined;
  for (const { name: id, facts, sent } of cordons.nodes) {
    if (facts === null || sent?.isSchedulable) continue;
    if (refuseLabels(constraints, { id, labels: facts.labels }) === undefined) return id;
  }
  return undefined;
}
