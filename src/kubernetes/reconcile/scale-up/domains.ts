// An autoscaler places pods one by one, so a gang that requires one zone must name that zone. But
// only the autoscaler knows which zones offer the nodes. So where no node suits the gang, a single
// member is requested first, and the rest follows into the domain of the node that it gets.

import type { NodeSelectorTerm } from "../../../constraints/constraints.js";
import { refuseNode } from "../../../constraints/index.js";
import { descending, inOrder } from "../../../core/base/order.js";
import { nodeFilterOf } from "../../../core/flow/member/node-filter.js";
import { allowedDomains, type Cohort, cohortOf } from "../../../core/flow/planner/cohort.js";
import type { Demand } from "../../../core/index/asks/demand.js";
import type { MemberEntry } from "../../../core/index/entries.js";
import { couldHold } from "../../../core/index/nodes/capacity.js";
import { keysDownTo } from "../../../core/index/nodes/domain.js";
import { slotsOn } from "../../../core/index/nodes/node-pool.js";
import { placesFor } from "../../../core/ledger/held-places.js";
import type { View } from "../../../core/ledger/view.js";
import { sumOf } from "../../../core/model/resources/amounts.js";
import { amountOf, typesOf } from "../../../core/model/resources/resources.js";
import { cached } from "../../../query/cached.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import type { Attempt } from "../../objects/read-buffer.js";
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
  private readonly pods = new Map<MemberEntry, readonly VirtualPod[]>();
  /** An autoscaler knows no windows, and would count on the nodes that they close. */
  private readonly openNodes: readonly NodeSelectorTerm[];

  /** @param attempt  keeps the chosen domains, so that they last until it times out */
  constructor(
    private readonly book: ClusterBook,
    private readonly view: View,
    private readonly demand: Demand,
    private readonly attempt: Attempt,
  ) {
    const { refuse } = nodeFilterOf(view, demand.first);
    const closed = [...demand.app.partition.nodes.values()]
      .filter((node) => node.windows && refuse(node))
      .map(({ attributes }) => attributes);
    this.openNodes = hostTerms("NotIn", closed);
  }

  /** The pods to request now. */
  listPods(): readonly VirtualPod[] {
    return this.podsOf(cohortOf(this.demand), `/${this.demand.subgang?.name ?? ""}`, {});
  }

  private podsOf(cohort: Cohort, path: string, outer: Texts): readonly VirtualPod[] {
    const { book, demand, attempt } = this;
    const { required, parts, asks } = cohort;
    const pods = asks
      .flatMap((ask) => cached(this.pods, ask, () => podsOfAsk(book, demand, ask)))
      .map((pod) => requiring(selecting(pod, outer), this.openNodes));
    const [largest] = pods.sort(largestFirst);
    if (largest === undefined) return [];
    // The level of a KAI Topology joins several labels.
    const keys = required
      ? keysDownTo(demand.app.partition.topologyLevels, required).join().split(",")
      : [];
    let domain = domainOf(this.findAnchor(cohort) ?? largest.constraints?.nodeSelector ?? {}, keys);
    if (domain === undefined) {
      const isOneNode = keys.includes(hostnameKey);
      const common = requiringLike(largest, pods, (key) => isOneNode || keys.includes(key));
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

  /** The labels of a node in the domain that running members have fixed. */
  private findAnchor(cohort: Cohort): Texts | undefined {
    if (cohort.anchors.length === 0) return undefined;
    const { partition } = this.demand.app;
    return allowedDomains(partition, cohort, partition.nodeIndex.everywhere)[0]?.nodes[0]
      ?.attributes;
  }

  /** The domain with the most free slots. One that is full may not grow, so only one is tried. */
  private findDomain(
    { constraints, resources }: VirtualPod,
    keys: readonly string[],
  ): Texts | undefined {
    const size = this.view.names.sizeOf(resources);
    const ownPlaces = Map.groupBy(placesFor(this.demand), ({ node }) => node);
    const slots = new Map<string, number>();
    for (const node of this.demand.app.partition.nodes.values()) {
      const { labels = {}, taints = [] } = this.book.nodes.get(node.id)?.facts ?? {};
      const free = slotsOn(node, size) + (ownPlaces.get(node)?.length ?? 0);
      const isCandidate = free > 0 || (this.attempt.failures === 0 && couldHold(node, size));
      if (!isCandidate || refuseNode(constraints ?? {}, { id: node.id, labels, taints })) continue;
      const domain = JSON.stringify(domainOf(labels, keys));
      slots.set(domain, (slots.get(domain) ?? 0) + free);
    }
    const [best] = [...slots].sort().sort(descending(([, free]) => free));
    return best && JSON.parse(best[0]);
  }
}

/** Undefined unless the labels have all the keys. */
function domainOf(labels: Texts, keys: readonly string[]): Texts | undefined {
  if (!keys.every((key) => Object.hasOwn(labels, key))) return undefined;
  return Object.fromEntries(keys.map((key) => [key, labels[key] ?? ""]));
}
