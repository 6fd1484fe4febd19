// The search for a further holder ends when the holders ahead could use every node that a waiting
// job of the leaf could. Control-plane nodes and a pool without GPUs then do not keep it going.
//
// Asking each job at each step would cost as much as the search, so a leaf keeps the union of its
// jobs' nodes, and adds the jobs that have changed. It also keeps a witness for each node filter
// and each addition. It starts again when a witness stops waiting or its filter has a new cache
// key. The union may be too large, which costs time and changes no result.

import type {
  ApplicationEntry,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
  QueueEntry,
} from "../../index/entries.js";
import type { NodeSet } from "../../index/nodes/node-set.js";
import {
  candidatesOf,
  type SizedAsk,
  type UsableNodes,
} from "../../index/reservations/holder-candidates.js";
import type { View } from "../../ledger/view.js";
import type { Size } from "../../model/resources/amounts.js";
import { type NodeFilter, nodeFilterOf } from "../member/node-filter.js";
import { during, noSpan } from "../member/open-nodes.js";
import {
  emptyClusterOf,
  findKeptAnswers,
  isInfeasible,
  nodesHolding,
} from "../planner/feasibility.js";
import { demandsOf } from "./candidate-demands.js";

/** Whether some sets contain every node that a waiting job of a leaf could use. */
export function coversUsableNodes(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  taken: readonly NodeSet<NodeEntry>[],
): boolean {
  return during(view, noSpan, () => {
    const usable = usableNodesOf(view, partition, leaf);
    const isCovered = (): boolean => usable.nodes?.isCoveredBy(taken) !== false;
    if (!isCovered()) return false;
    for (const app of usable.unseen) {
      const before = usable.nodes;
      addApplication(view, usable, app);
      usable.unseen.delete(app);
      if (usable.nodes !== before && !isCovered()) return false;
    }
    return true;
  });
}

function usableNodesOf(view: View, partition: PartitionEntry, leaf: QueueEntry): UsableNodes {
  const cluster = emptyClusterOf(partition);
  if (
    leaf.usableNodes === null ||
    !(view.checkedLeaves?.has(leaf) || isValid(view, leaf.usableNodes))
  ) {
    // The last jobs of the queue wait longest, so they are the best witnesses.
    const unseen = new Set([...candidatesOf(leaf)].map(({ app }) => app).reverse());
    leaf.usableNodes = {
      cluster,
      nodes: undefined,
      filters: new Map(),
      witnesses: [],
      unseen,
      infeasible: new Set(),
    };
  }
  view.checkedLeaves = (view.checkedLeaves ?? new Set()).add(leaf);
  const usable = leaf.usableNodes;
  if (usable.cluster === cluster) return usable;
  // Each pod of another scheduler changes a node, so this must not visit the whole backlog.
  usable.cluster = cluster;
  usable.nodes = undefined;
  usable.witnesses.length = 0;
  for (const app of usable.infeasible) usable.unseen.add(app);
  for (const { witness, bySize } of usable.filters.values())
    addNodes(view, usable, nodeFilterOf(view, witness), bySize.values());
  return usable;
}

function isValid(view: View, { witnesses, filters }: UsableNodes): boolean {
  const waits = ({ status, app }: MemberEntry): boolean => status === "pending" && !app.isRemoved;
  for (const [key, { witness }] of filters)
    if (!waits(witness) || nodeFilterOf(view, witness).findCacheKey() !== key) return false;
  return witnesses.every(waits);
}

function addApplication(view: View, usable: UsableNodes, app: ApplicationEntry): void {
  // A tree may choose any of its groups.
  if (app.gangState?.tree) for (const { asks } of app.askSets.values()) addAsks(view, usable, asks);
  else
    for (const demand of demandsOf(app)) {
      if (isInfeasible(view, demand)) usable.infeasible.add(app);
      else addAsks(view, usable, demand.asks);
    }
}

function addAsks(view: View, usable: UsableNodes, asks: Iterable<MemberEntry>): void {
  for (const ask of asks) {
    const filter = nodeFilterOf(view, ask);
    const key = filter.findCacheKey();
    const known = usable.filters.get(key) ?? { witness: ask, bySize: new Map() };
    if (known.bySize.has(ask.size.key)) continue;
    usable.filters.set(key, known);
    const sized = { ask, size: ask.size };
    known.bySize.set(ask.size.key, sized);
    addNodes(view, usable, filter, [sized]);
  }
}

/** A filter without a cache key, such as that of pod affinity, is taken to accept every node. */
function addNodes(
  view: View,
  usable: UsableNodes,
  filter: NodeFilter,
  asks: Iterable<SizedAsk>,
): void {
  const isKnown = (nodes: NodeSet<NodeEntry>): boolean =>
    usable.nodes !== undefined && nodes.isCoveredBy([usable.nodes]);
  for (const { ask, size } of asks) {
    const accepted = findKeptAnswers(view, ask.app.partition, filter);
    if (accepted !== undefined && isKnown(accepted)) return;
    const holding = nodesInAcceptedFlavors(ask, size);
    const nodes = accepted?.intersection(holding) ?? holding;
    if (isKnown(nodes)) continue;
    usable.nodes = usable.nodes?.union(nodes) ?? nodes;
    usable.witnesses.push(ask);
  }
}

/** The nodes that are large enough for an ask, and have a flavor that it accepts. */
function nodesInAcceptedFlavors({ app, shape }: MemberEntry, size: Size): NodeSet<NodeEntry> {
  const { partition } = app;
  if (size.wanted === undefined || !shape.flavors?.length) return nodesHolding(partition, size);
  return shape.flavors
    .map((flavor) => nodesHolding(partition, partition.flavors.sizeIn(size, flavor)))
    .reduce((all, nodes) => all.union(nodes));
}
