// The greedy step of the search for preemption victims. It places a gang's asks one by one. Where
// no node has space, it *clears* one, by evicting the cheapest victims that make room there.
// Everything happens in a transaction, so options can be tried, compared and rolled back. The
// caller later spares the victims that prove unnecessary.
//
// For example, two members of 8 GPUs require one rack. Rack A has a free node and one with an
// hour-old task, and rack B has two nodes with day-old tasks. Both are tried, and A wins because it
// loses less work.

import { must } from "../../../base/fail.js";
import { ascending } from "../../../base/order.js";
import type { Domain, MemberEntry, NodeEntry } from "../../../index/entries.js";
import { couldHold, fitsOn } from "../../../index/nodes/capacity.js";
import { DomainOf, keysDownTo } from "../../../index/nodes/domain.js";
import { isOpen } from "../../../index/nodes/node-index.js";
import { holdsWhenEmpty, slotsOn } from "../../../index/nodes/node-pool.js";
import type { Sum } from "../../../model/resources/amounts.js";
import { mayEverAccept, nodeFilterOf } from "../../member/node-filter.js";
import { affinityDomains } from "../../planner/affinity-domains.js";
import { allowedDomains, type Cohort, cohortOf } from "../../planner/cohort.js";
import { Packing, type Placement, type Shape } from "../../planner/packing.js";
import {
  type Affordable,
  applyClearing,
  type Clearing,
  costsAtMost,
  findClearing,
} from "./clearing.js";
import { estimateOffer, rankDomains } from "./estimates.js";
import { hostApproves } from "./host-approval.js";
import { findOffer, NodeOffers, type Offer } from "./node-offers.js";
import { potentialOn, promisingNodes } from "./potential.js";
import { relocate } from "./relocation.js";
import {
  comparedNodes,
  comparedPartDomains,
  comparedPreferredDomains,
  manyGroups,
  maxComparedDomains,
  maxRejectedMoves,
  maxTriedEstimates,
} from "./tuning.js";
import type { VictimSet } from "./victim-set.js";
import { isMoved, type VictimUnit } from "./victim-unit.js";

/**
 * Places a cohort in the allowed domain whose victims are cheapest, and evicts them in the
 * transaction. Returns false, with nothing changed, if no domain can be cleared.
 *
 * A cohort may require one level of the topology and prefer another. Say that it requires one block
 * and prefers one rack. The search first finds the cheapest block. It then tries to keep the cohort
 * within one rack, or at least within fewer racks, without evicting more.
 *
 * @param scope  the domain within which to look
 * @param compared  after how many domains that can be cleared the comparison stops
 */
export function clearCohort(
  victims: VictimSet,
  packing: Packing,
  cohort: Cohort,
  scope: Domain,
  compared = Number.POSITIVE_INFINITY,
): boolean {
  const { partition, nodes } = packing.transaction;
  // The domains are measured by the cohort's most frequent size.
  const bound = must(cohort.bounds[0], "a cohort has a bound");
  const { size } = bound;
  const emptiest = nodes.sortByFreeSlots(allowedDomains(partition, cohort, scope), size);
  const hasManyDomains = Math.min(emptiest.length, compared) > maxComparedDomains;
  const estimates = hasManyDomains
    ? rankDomains(victims, emptiest, bound, usableBy(victims, cohort))
    : undefined;
  const domains = estimates === undefined ? emptiest : [...estimates.keys()];
  // Each part of the cohort chooses a domain of its own within the one that is tried, which
  // multiplies the work. So segments, and each of many parts, compare only a few domains.
  const hasFewParts = cohort.segment === undefined && cohort.parts.length < manyGroups;
  const comparedPerPart = hasFewParts ? Number.POSITIVE_INFINITY : comparedPartDomains;
  const clear = (domain: Domain): boolean =>
    cohort.parts.length > 0
      ? cohort.parts.every((part) => clearCohort(victims, packing, part, domain, comparedPerPart))
      : clearDomain(victims, packing, cohort, domain);
  const [only, other] = domains;
  if (only !== undefined && other === undefined && cohort.preferred === undefined)
    return packing.transaction.attempt(() => clear(only));
  const toCompare = hasManyDomains ? maxTriedEstimates : compared;
  const noCostLimit = undefined;
  let best = findClearing(victims, packing, domains, toCompare, clear, noCostLimit, estimates);
  if (best === undefined || cohort.preferred === undefined || cohort.asks.length === 1)
    return applyClearing(victims, packing, best);
  // Narrow `best`, first to one block and then to one rack. A mere preference justifies no further
  // harm, so a narrower clearing must be affordable.
  const isAffordable = costsAtMost(best, partition.total);
  const keys = keysDownTo(partition.topologyLevels, cohort.preferred);
  for (let depth = 1; depth <= keys.length; depth++) {
    const level = keys.slice(0, depth);
    // If the cohort requires one block, every result is within one block already, so skip that
    // level. This shows in the allowed domains: they then have a block label of their own.
    if (level.every((key) => domains[0]?.labels.get(key) !== undefined)) continue;
    const subdomains = domains.flatMap((domain) => domain.domainsAt(level));
    const rated = sortByPotential(victims, subdomains, size);
    const largest = rated.map(({ domain }) => domain);
    const sufficientCount = rated.filter(({ potential }) => potential >= bound.count).length;
    const single = findClearing(
      victims,
      packing,
      largest.slice(0, Math.min(sufficientCount, comparedPreferredDomains)),
      compared,
      clear,
      isAffordable,
    );
    best = single ?? findInFewest(victims, packing, cohort, best, largest, isAffordable) ?? best;
  }
  return applyClearing(victims, packing, best);
}

/**
 * For a cohort that no single domain of a preferred level holds: finds a clearing that spans fewer
 * of them than `known` does. It tries the two largest together, then three, and so on. Returns
 * undefined if none is affordable, or if the cohort has parts.
 *
 * @param largest  the domains of that level, those that could hold the most members first
 */
function findInFewest(
  victims: VictimSet,
  packing: Packing,
  cohort: Cohort,
  known: Clearing<Domain>,
  largest: readonly Domain[],
  isAffordable: Affordable,
): Clearing<Domain> | undefined {
  // The trial below, `clearDomain`, would ignore the topology requests of the parts.
  if (cohort.parts.length > 0) return undefined;
  const allowed = new Set(known.option.nodes);
  const used = new Set(known.placements.map(({ node }) => node));
  const subdomains = largest.filter(({ nodes }) => nodes.some((node) => allowed.has(node)));
  const spanned = subdomains.filter(({ nodes }) => nodes.some((node) => used.has(node))).length;
  // From 8 domains on, the count grows in larger steps, which bounds the number of trials.
  for (let count = 2; count < spanned; count += 1 + Math.floor(count / 8)) {
    const nodes = subdomains.slice(0, count).flatMap((each) => each.nodes);
    // Treat these nodes as one domain. It borrows the labels of the first, because `clearDomain`
    // takes a domain without labels for the whole cluster.
    const union = new DomainOf(nodes, must(subdomains[0], "a placement has a domain").labels);
    const found = findClearing(
      victims,
      packing,
      [union],
      1,
      () => clearDomain(victims, packing, cohort, union),
      isAffordable,
    );
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns a test that is false for a node that every ask refuses, whatever is evicted there. */
export function usableBy({ view }: VictimSet, { asks }: Cohort): (node: NodeEntry) => boolean {
  const all = asks.map((ask) => nodeFilterOf(view, ask));
  const filters = [...new Map(all.map((filter) => [filter.key ?? filter, filter])).values()];
  return (node) => filters.some((filter) => mayEverAccept(filter, node));
}

function sortByPotential(
  victims: VictimSet,
  domains: readonly Domain[],
  size: Sum,
): { readonly domain: Domain; readonly potential: number }[] {
  const rated = domains.map((domain) => {
    let potential = 0;
    let free = 0;
    for (const node of domain.nodes) {
      potential += potentialOn(victims, node, size);
      free += slotsOn(node, size);
    }
    return { domain, potential, free };
  });
  return rated.sort((a, b) => b.potential - a.potential || b.free - a.free);
}

/**
 * Places the asks of a cohort without parts in one domain, and evicts as needed. On failure the
 * caller rolls back.
 */
function clearDomain(
  victims: VictimSet,
  packing: Packing,
  { asks, bounds }: Cohort,
  domain: Domain,
): boolean {
  const isEverywhere = domain.labels.size === 0;
  if (!isEverywhere && !bounds.every((bound) => holdsWhenEmpty(domain.nodes, bound))) return false;
  const shapes = packing.shapesOf(asks);
  if (shapes.length > 1 && packing.hasConditions) sortByAcceptedNodes(packing, shapes, domain);
  const domainNodes = isEverywhere ? undefined : domain.nodes;
  const clear = (region?: ReadonlySet<NodeEntry>): boolean =>
    shapes.every((shape) =>
      clearShape(victims, packing, shape, region && shape.hasAffinity ? [...region] : domainNodes),
    );
  // Say that the members must share a zone, by pod affinity. The first member's node then fixes the
  // zone for all, but the cheapest node may lie in a zone whose other nodes are costly. So clear
  // each zone (a region) as a whole, and compare all of them. The list is empty without affinity,
  // and a single ask needs no such comparison.
  const regions = asks.length === 1 ? [] : [...affinityDomains(packing, shapes, domain.nodes)];
  const best = findClearing(victims, packing, regions, Number.POSITIVE_INFINITY, clear);
  return applyClearing(victims, packing, best) || clear();
}

/**
 * Sorts shapes in place, those whose filters accept the fewest nodes first, so that no other shape
 * takes those nodes. A shape that accepts no node comes last, because its affinity may be waiting
 * for another shape to be placed.
 */
function sortByAcceptedNodes(packing: Packing, shapes: Shape[], { nodes }: Domain): void {
  const counts = new Map(
    shapes.map((shape) => {
      const { refuse } = packing.filterFor(shape.first);
      return [shape, nodes.filter((node) => refuse(node) === undefined).length || nodes.length + 1];
    }),
  );
  shapes.sort(ascending((shape) => counts.get(shape) ?? 0));
}

/**
 * Places the asks of a shape one by one. Each takes a node with free capacity if there is one, and
 * otherwise the cheapest offer, whose evictions may free space for the following asks too.
 *
 * Returns false if an ask gets no node, and the caller then rolls back.
 *
 * @param only  the nodes to use; undefined: all
 */
function clearShape(
  victims: VictimSet,
  packing: Packing,
  { asks, first }: Shape,
  only: readonly NodeEntry[] | undefined,
): boolean {
  const allowed = only && new Set(only);
  // A stack of the nodes that may have space for an ask. For the whole cluster it starts empty,
  // because `packing.pick` finds the free nodes there.
  const mayHaveSpace = only?.filter((node) => fitsOn(node, first.size)) ?? [];
  let offers: NodeOffers | undefined;
  const rejected = new Set<NodeEntry>();
  const findFree = (ask: MemberEntry): NodeEntry | undefined => {
    const filter = packing.filterFor(ask);
    // Search the whole cluster until that fails for the first time, which is when `offers` is set.
    // From then on, and always within `only`, just the nodes on the stack can have space.
    if (only === undefined && offers === undefined) return packing.pick(ask, filter);
    for (let node = mayHaveSpace.at(-1); node !== undefined; node = mayHaveSpace.at(-1)) {
      if (packing.accepts(ask, filter, node)) return node;
      mayHaveSpace.pop();
    }
    return undefined;
  };
  return asks.every((ask) => {
    let node = findFree(ask);
    if (node === undefined) {
      const comparesAll = only !== undefined || victims.rules.minimizesCount;
      offers ??= new NodeOffers(
        only?.map((node) => ({ node })) ?? promisingNodes(victims, first.size),
        // A larger gang needs more offers to choose from.
        comparesAll ? Number.POSITIVE_INFINITY : comparedNodes + asks.length,
        (each) =>
          mayEverAccept(packing.filterFor(first), each)
            ? estimateOffer(victims, each, first.size)
            : undefined,
      );
      const offer = findViableOffer(victims, packing, offers, ask, rejected);
      if (offer === undefined) return false;
      for (const unit of offer.units) {
        victims.evict(unit);
        // An evicted gang also frees other nodes, which later asks can use.
        for (const { node: freed } of unit.members)
          if (freed !== null && (allowed === undefined || allowed.has(freed)))
            mayHaveSpace.push(freed);
      }
      node = offer.node;
    }
    packing.place(ask, node);
    return true;
  });
}

/**
 * Finds the cheapest offer for an ask that can be carried out, and changes nothing. An offer with a
 * moved unit is tried out, and rejected if a moved victim gets no new node. Returns undefined if no
 * offer is left, or after `maxRejectedMoves` rejections.
 *
 * @param rejected  the nodes whose moved victims found no new node; this function adds to it
 */
function findViableOffer(
  victims: VictimSet,
  packing: Packing,
  offers: NodeOffers,
  ask: MemberEntry,
  rejected: Set<NodeEntry>,
): Offer | undefined {
  const { transaction } = packing;
  const fits = (node: NodeEntry): boolean =>
    fitsOn(node, ask.size) &&
    packing.accepts(ask, packing.filterFor(ask), node) &&
    hostApproves(victims, ask, node);
  while (rejected.size < maxRejectedMoves) {
    const offer = offers.findCheapest((node) =>
      isOpen(node) && couldHold(node, ask.size) && !rejected.has(node)
        ? findOffer(victims, node, ask.size, () => fits(node))
        : undefined,
    );
    if (offer === undefined || !offer.units.some(isMoved)) return offer;
    const checkpoint = transaction.checkpoint();
    for (const unit of offer.units) victims.evict(unit);
    transaction.allocate(ask, offer.node);
    const isViable = clearForMoved(victims) !== undefined;
    transaction.rollback(checkpoint);
    if (isViable) return offer;
    rejected.add(offer.node);
  }
  return undefined;
}

/**
 * Places all moved victims on new nodes in the transaction. Where nothing is free, it evicts other
 * victims for them, if the rules allow any that need no new node themselves. Returns the new
 * placements, or undefined if a moved victim gets none. The caller then rolls back.
 */
export function clearForMoved(victims: VictimSet): readonly Placement[] | undefined {
  const { view, transaction } = victims;
  const moving = new Set(
    victims
      .chosen()
      .filter(isMoved)
      .map(({ app }) => app),
  );
  // A move must not cause another move, nor evict a member of a gang that is being moved.
  const mayMakeRoom = (unit: VictimUnit): boolean =>
    !isMoved(unit) && !(unit.app.gangState && moving.has(unit.app));
  return relocate(victims, (demand) => {
    // Under `moves: "only"` every victim must be moved, so `mayMakeRoom` would accept none.
    if (victims.rules.moves === "only") return undefined;
    const packing = new Packing(view, transaction);
    const isCleared = victims.only(mayMakeRoom, () =>
      clearCohort(victims, packing, cohortOf(demand), transaction.nodes.everywhere),
    );
    return isCleared ? packing.placements : undefined;
  });
}
