import type { ConditionsHost } from "../../constraints/index.js";
import type { AskedMember, Sites } from "../../core/contract/host.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import type { PodVolumes } from "../cache/storage.js";
import { quote } from "../objects/parsing/quote.js";
import { presenceCheck } from "./presence.js";
import { VolumePlan } from "./volume-plan.js";

/** A pod with claims that the core has placed, perhaps tentatively, and that is not bound yet. */
interface Consumer {
  readonly pod: Pod;
  readonly nodeName: string;
}

/** Restricts each pod to the nodes on which its volumes can be mounted or created. */
export function volumeHost(book: ClusterBook): ConditionsHost {
  const cache = new WeakMap<readonly AskedMember[], readonly Consumer[]>();
  const consumersIn = (sites: Sites): readonly Consumer[] =>
    [...sites.all].flatMap(({ id: nodeName, members }) => {
      return cache.getOrInsertComputed(members, () =>
        members.flatMap((member) => {
          const pod = findMember(book, member);
          return pod?.facts.claims && pod.facts.nodeName === null ? [{ pod, nodeName }] : [];
        }),
      );
    });
  const isPresent = presenceCheck();
  return {
    conditionsOf: (ask, sites) => {
      const pod = findMember(book, ask);
      if (pod?.facts.claims === undefined) return null;
      const key = JSON.stringify([pod.facts.namespace, pod.facts.claims]);
      const volumes = book.storage.resolve(pod.facts);
      if (typeof volumes === "string") return { key, refuse: () => volumes };
      const used = volumes.exclusive.find((claim) =>
        [...book.podsByClaim.get(claim)].some((user) => user !== pod && isPresent(user, sites)),
      );
      if (used) return { key, refuse: () => `ReadWriteOncePod claim ${quote(used)} is in use` };
      const others = isContended(book, volumes)
        ? consumersIn(sites).filter((each) => each.pod !== pod)
        : [];
      const plan = planFor(book, others);
      const isFixed = volumes.unbound.length + volumes.exclusive.length === 0;
      const reach = volumes.bound.map(({ nodeTerms, zones }) => [nodeTerms, zones]);
      return {
        key,
        cacheKey: isFixed ? `volumes ${book.nodesVersion} ${JSON.stringify(reach)}` : undefined,
        refuse: ({ id }) => {
          const node = book.nodes.get(id)?.facts;
          const choices = node ? plan.tryNode(volumes, node) : "the node is gone";
          return typeof choices === "string" ? choices : undefined;
        },
      };
    },
  };
}

/** Whether the placement of other pods can take away what this one needs. */
function isContended({ storage }: ClusterBook, { unbound }: PodVolumes): boolean {
  return unbound.some((claim) => storage.unclaimedByClass.get(claim.storageClassName).size > 0);
}

/** Returns a plan in which these pods have chosen their volumes; earlier requests come first. */
function planFor(book: ClusterBook, consumers: readonly Consumer[]): VolumePlan {
  const plan = new VolumePlan(book);
  for (const { pod } of consumers) plan.assume(book.bindings.get(pod)?.choices ?? []);
  for (const { pod, nodeName } of consumers) {
    const volumes = book.storage.resolve(pod.facts);
    const node = book.nodes.get(nodeName)?.facts;
    const choices = typeof volumes === "string" || !node ? [] : plan.tryNode(volumes, node);
    if (typeof choices !== "string") plan.assume(choices);
  }
  return plan;
}
