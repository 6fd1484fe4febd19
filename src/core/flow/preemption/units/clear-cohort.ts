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
 * Places a cohort member by member, evicting the cheapest victims wherever nothing is free. Of the
 * domains that it may use, it takes the one with the cheapest victims. It keeps to a
 * preferred level if that evicts no more. Source: B-13, B-42.
 */
export function clearCohort(
  victims: VictimSet,
  packing: Packing,
  cohort: Cohort,
  scope: Domain,
  compared = Number.POSITIVE_INFINITY,
): boolean {
  const { partition, nodes } = packing.transaction;
  const bound = must(cohort.bounds[0], "a cohort has a bound");
  const { size } = bound;
  const emptiest = nodes.sortByFreeSlots(allowedDomains(partition, cohort, scope), size);
  const hasManyDomains = Math.min(emptiest.length, compared) > maxComparedDomains;
  const estimates = hasManyDomains
    ? rankDomains(victims, emptiest, bound, usableBy(victims, cohort))
    : undefined;
  const domains = estimates === undefined ? emptiest : [...estimates.keys()];
  const hasFewParts = cohort.segment === undefined && cohort.parts.length < manyGroups;
  const comparedPerPart = hasFewParts ? Number.POSITIVE_INFINITY : comparedPartDomains;
  const clear = (domain: Domain): boolean =>
    cohort.parts.length > 0
      ? cohort.parts.every((part) => clearCohort(victims, packing, part, domain, comparedPerPart))
      : clearDomain(victims, packing, cohort, domain);
  const [only, other] = domains;
  if (only !== undefined && other === undefined && cohort.preferred === undefined)
    return packing.transaction.attempt(() => clear(only));
  let best = findClearing(
    victims,
    packing,
    domains,
    hasManyDomains ? maxTriedEstimates : compared,
    clear,
    undefined,
    estimates,
  );
  if (best === undefined || cohort.preferred === undefined || cohort.asks.length === 1)
    return applyClearing(victims, packing, best);
  const isAffordable = costsAtMost(best, partition.total);
  const keys = keysDownTo(partition.topologyLevels, cohort.preferred);
  for (let depth = 1; depth <= keys.length; depth++) {
    const level = keys.slice(0, depth);
    if (level.every((key) => domains[0]?.labels.get(key) !== undefined)) continue;
    const parts = domains.flatMap((domain) => domain.domainsAt(level));
    const rated = sortByPotential(victims, parts, size);
    const largest = rated.map(({ domain }) => domain);
    const sufficient = rated.filter(({ potential }) => potential >= bound.count).length;
    const single = findClearing(
      victims,
      packing,
      largest.slice(0, Math.min(sufficient, comparedPreferredDomains)),
      compared,
      clear,
      isAffordable,
    );
    best = single ?? findInFewest(victims, packing, cohort, best, largest, isAffordable) ?? best;
  }
  return applyClearing(victims, packing, best);
}

/** For a cohort that no single preferred domain holds: fewer of them than `known` uses. */
function findInFewest(
  victims: VictimSet,
  packing: Packing,
  cohort: Cohort,
  known: Clearing<Domain>,
  largest: readonly Domain[],
  isAffordable: Affordable,
): Clearing<Domain> | undefined {
  if (cohort.parts.length > 0) return undefined;
  const allowed = new Set(known.option.nodes);
  const used = new Set(known.placements.map(({ node }) => node));
  const parts = largest.filter(({ nodes }) => nodes.some((node) => allowed.has(node)));
  const { length: spanned } = parts.filter(({ nodes }) => nodes.some((node) => used.has(node)));
  for (let count = 2; count < spanned; count += 1 + Math.floor(count / 8)) {
    const nodes = parts.slice(0, count).flatMap((part) => part.nodes);
    const union = new DomainOf(nodes, must(parts[0], "a placement has a domain").labels);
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

/** False for a node that every ask refuses, whatever runs on it. */
export function usableBy({ view }: VictimSet, { asks }: Cohort): (node: NodeEntry) => boolean {
  const all = asks.map((ask) => nodeFilterOf(view, ask));
  const filters = [...new Map(all.map((filter) => [filter.key ?? filter, filter])).values()];
  return (node) =>
    filters.some((filter) => !filter.ignoresMembers || filter.refuse(node) === undefined);
}

/** Domains by how many members would fit without their candidates, then by how many fit now. */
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
  const all = isEverywhere ? undefined : domain.nodes;
  const clear = (near?: ReadonlySet<NodeEntry>): boolean =>
    shapes.every((shape) =>
      clearShape(victims, packing, shape, near && shape.hasAffinity ? [...near] : all),
    );
  const regions = asks.length === 1 ? [] : [...affinityDomains(packing, shapes, domain.nodes)];
  const best = findClearing(victims, packing, regions, Number.POSITIVE_INFINITY, clear);
  return applyClearing(victims, packing, best) || clear();
}

/** The most constrained shapes first, but last those that wait for another to be placed. */
function sortByAcceptedNodes(packing: Packing, shapes: Shape[], { nodes }: Domain): void {
  const counts = new Map(
    shapes.map((shape) => {
      const { refuse } = packing.filterFor(shape.first);
      return [shape, nodes.filter((node) => refuse(node) === undefined).length || nodes.length + 1];
    }),
  );
  shapes.sort(ascending((shape) => counts.get(shape) ?? 0));
}

/** @param only  the nodes to use; undefined: all */
function clearShape(
  victims: VictimSet,
  packing: Packing,
  { asks, first }: Shape,
  only: readonly NodeEntry[] | undefined,
): boolean {
  const allowed = only && new Set(only);
  const mayHaveSpace = only?.filter((node) => fitsOn(node, first.size)) ?? [];
  let offers: NodeOffers | undefined;
  const rejected = new Set<NodeEntry>();
  const findFree = (ask: MemberEntry): NodeEntry | undefined => {
    const filter = packing.filterFor(ask);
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
      offers ??= new NodeOffers(
        only?.map((node) => ({ node })) ?? promisingNodes(victims, first.size),
        only || victims.rules.minimizesCount
          ? Number.POSITIVE_INFINITY
          : comparedNodes + asks.length,
        (each) =>
          mayEverAccept(packing.filterFor(first), each)
            ? estimateOffer(victims, each, first.size)
            : undefined,
      );
      const offer = findViableOffer(victims, packing, offers, ask, rejected);
      if (offer === undefined) return false;
      for (const unit of offer.units) {
        victims.evict(unit);
        for (const { node: freed } of unit.members)
          if (freed !== null && allowed?.has(freed) !== false) mayHaveSpace.push(freed);
      }
      node = offer.node;
    }
    packing.place(ask, node);
    return true;
  });
}

/** The cheapest offer for an ask after which every moved victim still has a new place. */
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
    if (!offer?.units.some(isMoved)) return offer;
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

/** Places the moved victims, reclaiming space for them where nothing is free. */
export function clearForMoved(victims: VictimSet): readonly Placement[] | undefined {
  const { view, transaction } = victims;
  const moving = new Set(
    victims
      .chosen()
      .filter(isMoved)
      .map(({ app }) => app),
  );
  const isReclaimed = (unit: VictimUnit): boolean =>
    !isMoved(unit) && !(unit.app.gangState && moving.has(unit.app));
  return relocate(victims, (demand) => {
    if (victims.rules.moves === "only") return undefined;
    const packing = new Packing(view, transaction);
    const isCleared = victims.only(isReclaimed, () =>
      clearCohort(victims, packing, cohortOf(demand), transaction.nodes.everywhere),
    );
    return isCleared ? packing.placements : undefined;
  });
}
