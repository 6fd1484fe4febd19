// Places a gang that has a topology request, by choosing domains from the outside in.
//
// `scope` is always the domain within which to look.
//
// 1. `requiredDomains` lists the domains of the required level that counting does not rule out.
// 2. `candidateDomains` orders them, after the domains of the preferred level inside them.
// 3. `placeInside` tries one. It packs the asks, or places each part by the same three steps.
// 4. If the parts do not fit one after another, `assignDomains` tries all combinations of domains.
//
// For example, 4 members require a block and prefer a rack. Every rack that holds 4 is tried first,
// the tightest first. If there is none, the block in which they span the fewest racks takes them.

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

/**
 * Places a cohort in the best domain of a scope that holds it. Returns false, with nothing placed,
 * if it finds none.
 *
 * @param near  the nodes whose domains are filled first
 */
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

/**
 * Whether a domain's free capacity meets the bounds of a cohort. True does not prove that the
 * cohort fits.
 */
export function mayHold(
  { nodes }: Pick<Transaction, "nodes">,
  { bounds }: Pick<Cohort, "bounds">,
  domain: Domain,
): boolean {
  return bounds.every(({ size, count }) => nodes.countSlots(size, domain) >= count);
}

/** Lists the domains of a cohort's required level, within a scope, that meet its bounds. */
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
 * Like `listHolding`, but a domain must also contain, by counting, the required domains of all
 * parts. For example, a block has three free nodes in one rack and one in another. That is enough
 * nodes for two segments of two nodes, but only one such segment finds a rack.
 */
export function listHoldingParts(
  transaction: Transaction,
  cohort: Cohort,
  scope: Domain,
): Domain[] {
  const kinds = [...Map.groupBy(cohort.parts, kindOfPart).values()];
  // The parts of one kind are equal, so the first stands for all.
  const holdsAll = (same: readonly Cohort[], domain: Domain): boolean => {
    const part = must(same[0], "a kind has a part");
    // How many times the part fits into one domain of its own required level.
    const copiesIn = (inner: Domain): number =>
      Math.min(
        ...part.bounds.map(({ size, count }) => transaction.nodes.countSlots(size, inner) / count),
      );
    const holding = listHoldingParts(transaction, part, domain);
    return holding.reduce((sum, each) => sum + Math.floor(copiesIn(each)), 0) >= same.length;
  };
  return listHolding(transaction, cohort, scope).filter((domain) =>
    kinds.every((same) => holdsAll(same, domain)),
  );
}

/**
 * Returns a key that equal parts share. A part with anchors or parts of its own equals no other.
 */
function kindOfPart(part: Cohort): Cohort | string {
  if (part.anchors.length + part.parts.length > 0) return part;
  return `${part.required} ${part.bounds.map(({ size, count }) => `${count} ${size.key}`)}`;
}

/**
 * Lists the domains of `listHolding` in tiers, the best tier first. An elastic gang may start with
 * 4 members and have a `surplus` of 4 more, which must later join the same rack. Racks that hold
 * all 8 then form the first tier, those that hold 7 the next, and so on.
 */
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

/**
 * Yields the domains in which to try the whole cohort: first those of the preferred level, then
 * those of each wider level, and last the `allowed` domains themselves.
 *
 * @param isAnchored  whether the cohort should stay near members that are already placed
 */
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
  // Two depths can yield the same domain, which is tried only once.
  const tried = new Set<Domain>();
  // With the keys block and rack, depth 2 tries single racks, depth 1 single blocks, and depth 0
  // the allowed domains. An anchored cohort starts at 0, because it should fill the racks of its
  // placed members before it takes a new rack that holds all the rest.
  for (let depth = isAnchored ? 0 : keys.length; depth >= 0; depth--) {
    const level =
      depth === 0 ? allowed : allowed.flatMap((domain) => domain.domainsAt(keys.slice(0, depth)));
    const domains = level.filter((domain) => !tried.has(domain) && holds(domain));
    for (const domain of domains) tried.add(domain);
    // Rating a domain is costly, and a single one needs no order.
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
          // The tightest domain leaves the large ones free for later jobs.
          a.capacity - b.capacity,
      )
      .map(({ domain }) => domain);
  }
}

function preferredKeys({ transaction }: Packing, { preferred }: Cohort): readonly string[] {
  return preferred === undefined ? [] : keysDownTo(transaction.partition.topologyLevels, preferred);
}

/**
 * Places a cohort within one domain. Returns false, with nothing placed, if it does not fit.
 * 1. A cohort without parts is packed directly onto the domain's nodes.
 * 2. Otherwise its parts are placed one after another, each in its own best domain.
 * 3. That can fail needlessly: part A takes rack 1, the only rack that suits part B. So, where it
 *    could help, all combinations of domains are tried.
 */
function placeInside(packing: Packing, cohort: Cohort, domain: Domain, fit: BestFit): boolean {
  const { parts, segment, asks, bounds, anchors } = cohort;
  if (parts.length === 0) {
    const { topologyLevels = [] } = packing.transaction.partition;
    // Even without a preference, members are kept close together at all levels of the partition.
    const keys = cohort.preferred === undefined ? topologyLevels : preferredKeys(packing, cohort);
    return pack(packing, asks, fit.nodesOf(domain, keys));
  }
  const isPlaced = packing.transaction.attempt(() =>
    segment === undefined
      ? placeGroups(packing, cohort, domain)
      : placeSegments(packing, cohort, segment.required, domain, fit),
  );
  if (isPlaced) return true;
  // Step 3 cannot help if the parts are equal segments, because swapping them changes nothing.
  const areSegmentsEqual =
    segment !== undefined &&
    asks.length % segment.size === 0 &&
    bounds.length === 1 &&
    anchors.length === 0 &&
    packing.shapesOf(asks).length === 1;
  // Nor can it help a single task group, which has already tried all its domains.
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
    // Suppose that the gang and this part both prefer a rack. The part should then join the racks
    // of all members placed so far. Otherwise it only stays near its own running members.
    const isShared = preferred !== undefined && part.preferred === preferred;
    const near = isShared
      ? [...anchors, ...packing.placements.map(({ node }) => node)]
      : part.anchors;
    return placeCohort(packing, part, domain, near);
  });
}

/**
 * Places the segments of a cohort one after another, each in a single domain of `level`. They fill
 * those domains in the order of `fit`, so that consecutive ranks stay close.
 */
function placeSegments(
  packing: Packing,
  cohort: Cohort,
  level: string,
  scope: Domain,
  fit: BestFit,
): boolean {
  const keys = keysDownTo(packing.transaction.partition.topologyLevels, level);
  const preferred = preferredKeys(packing, cohort);
  // List the domains of `level`, such as racks, in the order of filling. If the cohort prefers a
  // wider level, such as the block, order them block by block. If `preferred` includes `level`, the
  // preference is no wider, and `keys` alone give the order.
  const wider = preferred.includes(level) ? [] : preferred;
  const domains = [...fit.spread(scope, [...wider, ...keys])].map(([domain]) => domain);
  // The domain that is being filled. All segments share this index, so it only moves forward.
  let at = 0;
  return cohort.parts.every((segment) => {
    if (segment.anchors.length === 0) {
      for (let domain = domains[at]; domain !== undefined; domain = domains[++at]) {
        if (placeCohort(packing, segment, domain)) return true;
      }
    }
    // Two kinds of segment get here, and may use the whole scope. One with running members must
    // join their domain. One that has reached the end of the list may still fit a domain passed
    // earlier.
    return placeCohort(packing, segment, scope);
  });
}

/**
 * Tries every combination of required domains for some cohorts, within a budget of steps. Each call
 * chooses the domain of the first cohort and recurses. Once all have one, a backtracking search
 * places all their members together.
 *
 * @param unassigned  the cohorts that still need a domain, each with the scope to choose from
 * @param shapes  the shapes that have a domain, each with the nodes of that domain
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
  // A cohort with parts leaves its asks to them.
  const own = cohort.parts.length > 0 ? [] : packing.shapesOf(cohort.asks);
  for (const domain of allowedDomains(transaction.partition, cohort, scope)) {
    const { nodes } = domain;
    if (!mayHold(transaction, cohort, domain)) continue;
    // Earlier cohorts may have chosen this domain too, and their shapes then have the same `nodes`.
    // Nothing is placed yet, so count their asks together with this cohort's.
    const sharing = [
      ...cohort.asks,
      ...shapes.flatMap((shape) => (shape.nodes === nodes ? shape.asks : [])),
    ];
    // Charge the budget for that count. The divisor is a rough weight: eight asks or nodes per
    // step.
    packing.steps += 1 + Math.floor((sharing.length + nodes.length) / 8);
    if (!mayHold(transaction, { bounds: boundsOf(sharing) }, domain)) continue;
    const parts = cohort.parts.map((part) => [part, domain] as const);
    const assigned = [...shapes, ...own.map((shape) => ({ ...shape, nodes }))];
    if (assignDomains(packing, [...parts, ...rest], assigned)) return true;
    if (!packing.mayBacktrack(jointBudget)) break;
  }
  return false;
}
