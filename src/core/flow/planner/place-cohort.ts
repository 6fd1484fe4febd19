import { must } from "../../base/fail.js";
import { ascending } from "../../base/order.js";
import { boundsOf } from "../../index/asks/demand.js";
import type { Domain, NodeEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import type { Transaction } from "../../ledger/transaction.js";
import { BestFit } from "./best-fit.js";
import { allowedDomains, type Cohort } from "./cohort.js";
import { pack } from "./pack.js";
import type { Packing } from "./packing.js";
import { type ScopedShape, searchPlacement } from "./search.js";
import { jointBudget, maxJointCohorts } from "./tuning.js";

/** Places a cohort in the best domain of a scope that holds it. Source: B-41. */
export function placeCohort(
  packing: Packing,
  cohort: Cohort,
  scope: Domain,
  near: readonly NodeEntry[] = cohort.anchors,
): boolean {
  const fit = new BestFit(packing, cohort, near);
  for (const allowed of requiredDomains(packing, cohort, scope, fit)) {
    for (const domain of candidateDomains(packing, cohort, allowed, fit, near.length > 0)) {
      if (placeInside(packing, cohort, domain, fit)) return true;
    }
  }
  return false;
}

/** Whether the free capacity of a domain meets the necessary conditions of a cohort. */
export function mayHold(
  { nodes }: Pick<Transaction, "nodes">,
  { bounds }: Pick<Cohort, "bounds">,
  domain: Domain,
): boolean {
  return bounds.every(({ size, count }) => nodes.countSlots(size, domain) >= count);
}

/** The allowed domains of a scope for which `mayHold` is true. */
export function listHolding(
  { nodes, partition }: Pick<Transaction, "nodes" | "partition">,
  cohort: Cohort,
  scope: Domain,
): Domain[] {
  return cohort.bounds.reduce(
    (domains: Domain[], { size, count }) => nodes.filterHolding(size, count, domains),
    [...allowedDomains(partition, cohort, scope)],
  );
}

/**
 * Those of `listHolding` in which counting also finds the required domains of all parts. Equal parts
 * are counted together: racks with three free nodes and one hold one segment of two, but not both.
 */
export function listHoldingParts(
  transaction: Transaction,
  cohort: Cohort,
  scope: Domain,
): Domain[] {
  const kinds = [...Map.groupBy(cohort.parts, kindOfPart).values()];
  const holdsAll = (same: readonly Cohort[], domain: Domain): boolean => {
    const part = must(same[0], "a kind has a part");
    const copiesIn = (inner: Domain): number =>
      Math.min(
        ...part.bounds.map(({ size, count }) => transaction.nodes.countSlots(size, inner) / count),
      );
    const inner = listHoldingParts(transaction, part, domain);
    return inner.reduce((sum, each) => sum + Math.floor(copiesIn(each)), 0) >= same.length;
  };
  return listHolding(transaction, cohort, scope).filter((domain) =>
    kinds.every((same) => holdsAll(same, domain)),
  );
}

function kindOfPart(part: Cohort): Cohort | string {
  if (part.anchors.length + part.parts.length > 0) return part;
  return `${part.required} ${part.bounds.map(({ size, count }) => `${count} ${size.key}`)}`;
}

/** The required domains in tiers: those that also hold the most surplus members come first. */
function requiredDomains(
  { transaction }: Packing,
  cohort: Cohort,
  scope: Domain,
  fit: BestFit,
): Iterable<readonly Domain[]> {
  const allowed = listHolding(transaction, cohort, scope);
  if (cohort.surplus === 0 || allowed.length < 2) return [allowed];
  const wanted = fit.need + Math.ceil(cohort.surplus / (cohort.segment?.size ?? 1));
  const shortfallOf = (domain: Domain): number => Math.max(0, wanted - fit.capacityOf(domain));
  return Map.groupBy(allowed.sort(ascending(shortfallOf)), shortfallOf).values();
}

/** Single domains from the preferred level up to the required one, each level best first. */
function* candidateDomains(
  packing: Packing,
  cohort: Cohort,
  allowed: readonly Domain[],
  fit: BestFit,
  isAnchored: boolean,
): Generator<Domain> {
  const { transaction } = packing;
  const holds = (domain: Domain): boolean => mayHold(transaction, cohort, domain);
  const keys = preferredKeys(packing, cohort);
  const tried = new Set<Domain>();
  // Next to members that are placed, their domains come before a new one that holds all the rest.
  for (let depth = isAnchored ? 0 : keys.length; depth >= 0; depth--) {
    const level =
      depth === 0 ? allowed : allowed.flatMap((domain) => domain.domainsAt(keys.slice(0, depth)));
    const domains = level.filter((domain) => !tried.has(domain) && holds(domain));
    for (const domain of domains) tried.add(domain);
    if (domains.length < 2) {
      yield* domains;
      continue;
    }
    yield* domains
      .map((domain) => ({
        domain,
        capacity: fit.capacityOf(domain),
        score: fit.scoreOf(domain),
        cost: fit.costOf(domain, keys.slice(depth)),
      }))
      .sort(
        (a, b) =>
          Number(a.capacity < fit.need) - Number(b.capacity < fit.need) ||
          a.cost - b.cost ||
          b.score - a.score ||
          a.capacity - b.capacity,
      )
      .map(({ domain }) => domain);
  }
}

function preferredKeys({ transaction }: Packing, { preferred }: Cohort): readonly string[] {
  return preferred === undefined ? [] : keysDownTo(transaction.partition.topologyLevels, preferred);
}

function placeInside(packing: Packing, cohort: Cohort, domain: Domain, fit: BestFit): boolean {
  const { parts, segment, asks, bounds, anchors } = cohort;
  if (parts.length === 0) {
    const { topologyLevels = [] } = packing.transaction.partition;
    const keys = cohort.preferred === undefined ? topologyLevels : preferredKeys(packing, cohort);
    return pack(packing, asks, fit.nodesOf(domain, keys));
  }
  const isPlaced = packing.transaction.attempt(() =>
    segment === undefined
      ? placeGroups(packing, cohort, domain)
      : placeSegments(packing, cohort, segment.required, domain, fit),
  );
  if (isPlaced) return true;
  const areSegmentsEqual =
    segment !== undefined &&
    asks.length % segment.size === 0 &&
    bounds.length === 1 &&
    anchors.length === 0 &&
    packing.shapesOf(asks).length === 1;
  if (areSegmentsEqual || (parts.length === 1 && segment === undefined)) return false;
  if (countLeaves(cohort) > maxJointCohorts) return packing.giveUp();
  return assignDomains(
    packing,
    parts.map((part) => [part, domain]),
    [],
  );
}

function countLeaves({ parts }: Cohort): number {
  return parts.reduce((sum, part) => sum + countLeaves(part), 0) || 1;
}

function placeGroups(
  packing: Packing,
  { parts, preferred, anchors }: Cohort,
  domain: Domain,
): boolean {
  return parts.every((part) => {
    const isShared = preferred !== undefined && part.preferred === preferred;
    const near = isShared
      ? [...anchors, ...packing.placements.map(({ node }) => node)]
      : part.anchors;
    return placeCohort(packing, part, domain, near);
  });
}

function placeSegments(
  packing: Packing,
  cohort: Cohort,
  level: string,
  scope: Domain,
  fit: BestFit,
): boolean {
  const keys = keysDownTo(packing.transaction.partition.topologyLevels, level);
  const preferred = preferredKeys(packing, cohort);
  const wider = preferred.includes(level) ? [] : preferred;
  const domains = [...fit.spread(scope, [...wider, ...keys])].map(([domain]) => domain);
  let at = 0;
  return cohort.parts.every((segment) => {
    if (segment.anchors.length === 0) {
      for (let domain = domains[at]; domain !== undefined; domain = domains[++at]) {
        if (placeCohort(packing, segment, domain)) return true;
      }
    }
    return placeCohort(packing, segment, scope);
  });
}

/**
 * Tries every choice of required domains for the `open` cohorts, and packs all members together.
 */
function assignDomains(
  packing: Packing,
  unassigned: readonly (readonly [Cohort, Domain])[],
  shapes: readonly ScopedShape[],
): boolean {
  const [next, ...rest] = unassigned;
  if (next === undefined) return searchPlacement(packing, shapes);
  const [cohort, scope] = next;
  const { transaction } = packing;
  const own = cohort.parts.length > 0 ? [] : packing.shapesOf(cohort.asks);
  for (const domain of allowedDomains(transaction.partition, cohort, scope)) {
    const { nodes } = domain;
    if (!mayHold(transaction, cohort, domain)) continue;
    const sharing = [
      ...cohort.asks,
      ...shapes.flatMap((shape) => (shape.nodes === nodes ? shape.asks : [])),
    ];
    packing.steps += 1 + Math.floor((sharing.length + nodes.length) / 8);
    if (!mayHold(transaction, { bounds: boundsOf(sharing) }, domain)) continue;
    const parts = cohort.parts.map((part) => [part, domain] as const);
    const assigned = [...shapes, ...own.map((shape) => ({ ...shape, nodes }))];
    if (assignDomains(packing, [...parts, ...rest], assigned)) return true;
    if (!packing.mayBacktrack(jointBudget)) break;
  }
  return false;
}
