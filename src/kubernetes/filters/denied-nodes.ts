import type { ConditionsHost } from "../../constraints/index.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import type { Application, DeniedNodes, Pod } from "../cache/entries.js";

/** The nodes that a pod avoids at present. */
export function findDeniedNodes(book: ClusterBook, pod: Pod): DeniedNodes["reasons"] | undefined {
  const denied = book.deniedNodes.get(scopeOf(pod));
  return denied !== undefined && denied.until > book.now ? denied.reasons : undefined;
}

/** The members of a gang avoid the same nodes. */
export function scopeOf(pod: Pod): Application | Pod {
  return pod.application?.isGang ? pod.application : pod;
}

/** Filters out the nodes that a pod avoids. */
export function denialHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask) => {
      const pod = findMember(book, ask);
      const reasons = pod && findDeniedNodes(book, pod);
      if (!reasons) return null;
      const key = JSON.stringify([...reasons]);
      // Denials expire pod by pod, so no other pod may answer for this one.
      return { key, cacheKey: `denied ${ask.key} ${key}`, refuse: ({ id }) => reasons.get(id) };
    },
  };
}
