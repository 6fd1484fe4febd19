// An autoscaler places pods one by one, so a gang that requires one zone must name that zone. But
// only the autoscaler knows which zones offer the nodes. So where no node suits the gang, a single
// member is requested first, and the rest follows into the domain of the node that it gets.

import type { NodeSelectorTerm } from "../../../constraints/constraints.js";
import { refuseNode } from "../../../constraints/index.js";
import { descending, inOrder } from "../../../core/base/order.js";
import { sumOf } from "../../../core/model/resources/amounts.js";
import { amountOf, typesOf } from "../../../core/model/resources/resources.js";
import {
  type DomainGroup,
  type NodeDemand,
  type SizedMember,
  slotsByNode,
} from "../../../query/capacity-needs.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import type { Attempt } from "../../objects/read-buffer.js";
import type { Shim } from "../shim.js";
import { podsOfAsk } from "./members.js";
import {
  avoiding,
  hostnameKey,
  hostTerms,
  requiring,
  requiringLike,
  selecting,
  termOf,
  type VirtualPod,
} from "./virtual-pods.js";

const largestFirst = inOrder<VirtualPod>(
  descending(({ resources }) => typesOf(resources).filter((type) => type.includes("/")).length),
  descending(({ resources }) => amountOf(resources, "vcore")),
);

/** Turns a demand into virtual pods within the topology domains that it requires. */
export class DomainChoice {
  private readonly pods = new Map<SizedMember, readonly VirtualPod[]>();
  /** An autoscaler knows no windows, and would count on the nodes that they close. */
  private readonly openNodes: readonly NodeSelectorTerm[];

  /** @param attempt  keeps the chosen domains, so that they last until it times out */
  constructor(
    private readonly shim: Shim,
    private readonly demand: NodeDemand,
    private readonly attempt: Attempt,
  ) {
    this.openNodes = hostTerms("NotIn", demand.closedNodes);
  }

  /** The pods to request now. */
  listPods(): readonly VirtualPod[] {
    return this.podsOf(this.demand.group, `/${this.demand.subgang}`, {});
  }

  private podsOf(group: DomainGroup, path: string, outer: Texts): readonly VirtualPod[] {
    const { shim, demand, attempt } = this;
    const { levels, anchor, parts, asks } = group;
    const pods = asks
      .flatMap((ask) => this.pods.getOrInsertComputed(ask, () => podsOfAsk(shim.book, demand, ask)))
      .map((pod) => requiring(selecting(pod, outer), this.openNodes));
    const [largest] = pods.sort(largestFirst);
    if (largest === undefined) return [];
    // The level of a KAI Topology joins several labels.
    const keys = levels.flatMap((level) => level.split(","));
    let domain = domainOf(anchor ?? largest.constraints?.nodeSelector ?? {}, keys);
    if (domain === undefined) {
      const isOneNode = keys.includes(hostnameKey);
      const common = requiringLike(largest, pods, (key) => isOneNode || keys.includes(key));
      // A new node has no hostname to select yet, so pods that must share a node become one pod.
      if (isOneNode) return [{ ...common, resources: sumOf(pods.map((pod) => pod.resources)) }];
      const labelled = keys.map((key) => [termOf(key, "Exists")]).reduce(requiring, common);
      const probe = attempt.failedDomains.reduce(avoiding, labelled);
      domain = attempt.domains[path] ?? this.findDomain(probe, keys);
      if (domain === undefined) return [probe];
      attempt.domains[path] = domain;
    }
    const inner = { ...outer, ...domain };
    return parts.length === 0
      ? pods.map((pod) => selecting(pod, inner))
      : parts.flatMap((part, i) => this.podsOf(part, `${path}/${i}`, inner));
  }

  /**
   * Chooses the domain with the most free slots for a pod; undefined if no node suits it. A domain
   * that is full may be unable to grow, so such domains count only until the first timeout.
   */
  private findDomain(
    { constraints, resources }: VirtualPod,
    keys: readonly string[],
  ): Texts | undefined {
    const { book, state, host } = this.shim;
    const ownPlaces = Map.groupBy(this.demand.heldNodeIDs, (id) => id);
    const slotsByDomain = new Map<string, number>();
    for (const { id, slots, isLargeEnough } of slotsByNode(state, resources, host)) {
      const { labels = {}, taints = [] } = book.nodes.get(id)?.facts ?? {};
      const free = slots + (ownPlaces.get(id)?.length ?? 0);
      const isCandidate = free > 0 || (this.attempt.failures === 0 && isLargeEnough);
      if (!isCandidate || refuseNode(constraints ?? {}, { id, labels, taints })) continue;
      const domain = JSON.stringify(domainOf(labels, keys));
      slotsByDomain.set(domain, (slotsByDomain.get(domain) ?? 0) + free);
    }
    const [best] = [...slotsByDomain].sort().sort(descending(([, free]) => free));
    return best && JSON.parse(best[0]);
  }
}

/** The values that labels have for some keys; undefined unless they have all of them. */
function domainOf(labels: Texts, keys: readonly string[]): Texts | undefined {
  if (!keys.every((key) => Object.hasOwn(labels, key))) return undefined;
  return Object.fromEntries(keys.map((key) => [key, labels[key] ?? ""]));
}
