import type { ConditionsHost } from "../../constraints/index.js";
import type { AskedMember } from "../../core/contract/host.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

/** Keeps a pod off the nodes whose kubelet does not declare a feature that it needs. */
export function featureHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask) => {
      const required = findFuturePod(book, ask)?.requiredFeatures;
      if (required === undefined) return null;
      return {
        key: JSON.stringify(["features", ...required]),
        ignoresMembers: true,
        cacheKey: `features ${book.nodesVersion} ${required}`,
        refuse: ({ id }) => {
          const declared = book.nodes.get(id)?.facts?.declaredFeatures;
          const missing = required.find((feature) => !declared?.includes(feature));
          return missing && `the node does not declare the feature ${missing}`;
        },
      };
    },
  };
}

/** The pod that will run in an ask's place. For a placeholder, a member of its task group. */
export function findFuturePod(book: ClusterBook, ask: AskedMember): PodFacts | undefined {
  const pod = findMember(book, ask)?.facts;
  if (pod?.isPlaceholder === false) return pod;
  const app = book.applications.get(ask.applicationID);
  const expected = app?.expected?.get(ask.key);
  if (expected !== undefined) return expected.facts;
  for (const { facts } of app?.members ?? [])
    if (facts.taskGroupName === ask.taskGroupName) return facts;
  return undefined;
}
