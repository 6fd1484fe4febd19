import { must } from "../../../base/fail.js";
import { ascending } from "../../../base/order.js";
import type { Domain, MemberEntry, NodeEntry } from "../../../index/entries.js";
import { couldHold, fitsOn } from "../../../index/nodes/capacity.js";
import { isOpen } from "../../../index/nodes/node-index.js";
import { costOrder, totalCost, type VictimCost } from "../../../policy/victim-order/unit-order.js";
import { affinityDomains } from "../../planner/affinity-domains.js";
import { allowedDomains, type Cohort } from "../../planner/cohort.js";
import { holdsWhenEmpty } from "../../planner/feasibility.js";
import type { Packing, Placement, Shape } from "../../planner/packing.js";
import { findOffer, NodeOffers } from "./node-offers.js";
import { comparedNodes, comparedPartDomains, manyGroups } from "./tuning.js";
import type { VictimSet, VictimUnit } from "./victim-set.js";

/**
 * Places a cohort member by member, evicting the cheapest victims wherever nothing is free. Of the
 * domains that it may use, it takes the one with the cheapest victims. Source: B-13, B-42.
 */
export function clearCohort(
  victims: VictimSet,
  packing: Packing,
  cohort: Cohort,
  scope: Domain,
  compared = Number.POSITIVE_INFINITY,
): boolean {
  const { partition, nodes } = packing.transaction;
  const size = must(cohort.bounds[0], "a cohort has a bound").size;
  const domains = allowedDomains(partition, cohort, scope).sort(
    (a, b) => nodes.countSlots(size, b) - nodes.countSlots(size, a),
  );
  const areFew = cohort.segment === undefined && cohort.parts.length < manyGroups;
  const perPart = areFew ? Number.POSITIVE_INFINITY : comparedPartDomains;
  return takeCheapest(victims, packing, domains, compared, (domain) =>
    cohort.parts.length > 0
      ? cohort.parts.every((part) => clearCohort(victims, packing, part, domain, perPart))
      : clearDomain(victims, packing, cohort, domain),
  );
}

/** Tries each option, and applies the one with the cheapest victims. */
function takeCheapest<Option>(
  victims: VictimSet,
  packing: Packing,
  options: readonly Option[],
  compared: number,
  clear: (option: Option) => boolean,
): boolean {
  const [only] = options;
  if (only !== undefined && options.length === 1)
    return packing.transaction.attempt(() => clear(only));
  const [checkpoint, { position }] = [packing.transaction.checkpoint(), victims];
  const placed = packing.placements.length;
  let best: { units: VictimUnit[]; placements: Placement[]; cost: VictimCost } | undefined;
  let left = compared;
  for (const option of options) {
    if (clear(option)) {
      const units = victims.chosen(position);
      const cost = totalCost(units);
      if (best === undefined || costOrder(cost, best.cost) < 0)
        best = { units, cost, placements: packing.placements.slice(placed) };
      left = units.length === 0 ? 0 : left - 1;
    }
    packing.transaction.rollback(checkpoint);
    if (left === 0) break;
  }
  for (const unit of best?.units ?? []) victims.evict(unit);
  for (const { ask, node } of best?.placements ?? []) packing.place(ask, node);
  return best !== undefined;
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
  return takeCheapest(victims, packing, regions, Number.POSITIVE_INFINITY, clear) || clear();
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
        only ?? nodesOf(victims),
        only?.length ??
          (victims.rules.minimizesCount ? Number.POSITIVE_INFINITY : comparedNodes + asks.length),
      );
      const offer = offers.findCheapest((each) =>
        isOpen(each) && couldHold(each, ask.size)
          ? findOffer(
              victims,
              each,
              ask.size,
              () => fitsOn(each, ask.size) && packing.accepts(ask, packing.filterFor(ask), each),
            )
          : undefined,
      );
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

/** The nodes of the candidates, in the order of their cheapest one. */
function* nodesOf(victims: VictimSet): Generator<NodeEntry> {
  const seen = new Set<NodeEntry | null>();
  for (const { node } of victims.candidates((member) => !seen.has(member.node))) {
    seen.add(node);
    if (node !== null) yield node;
  }
}
