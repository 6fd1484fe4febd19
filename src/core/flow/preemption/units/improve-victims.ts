// Makes a sufficient set of victims cheaper. The greedy search chose for one ask at a time, so some
// of its victims may be unnecessary, and one large unit or a few surplus members may cost less than
// others. Each change is tried in the transaction, and is kept only if the demand still fits.

import type { ApplicationEntry, MemberEntry, NodeEntry } from "../../../index/entries.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { costClassOrder, costOrder, totalCost } from "../../../policy/victim-order/unit-order.js";
import { placeAsPlanned } from "../../planner/pack.js";
import { Packing } from "../../planner/packing.js";
import { conditionsKeyOf, dependsOnNeighbours } from "../../planner/plan.js";
import { evictLarger, listLargerUnits, type Price, priceOf, priceOrder } from "./larger-units.js";
import { OtherPreemptors } from "./other-preemptors.js";
import { maxReplannedUnits, maxSingleGangs } from "./tuning.js";
import type { VictimSearch } from "./victim-search.js";
import { checkEvictionLimits, shareOfUnit, type VictimUnit } from "./victim-unit.js";

/** Spares and swaps the victims of a search whose demand fits. Returns its `isStable`. */
export function improve(search: VictimSearch): boolean {
  const { victims, transaction } = search;
  spareUnneeded(search);
  const units = victims.chosenInScope();
  if (victims.rules.minimizesCount) transaction.attempt(() => swapForOneGang(search, units));
  else if (units.length > 0) victims.whileReplacing(units, () => swapForLarger(search, units));
  swapForSurplus(search);
  shrinkGroups(search);
  return search.isStable();
}

/**
 * Tries to replace several victims with one larger gang, when the fewest victims are wanted. A
 * limit on the rate of evictions lets a single unit pass, whatever its size. After a failure, the
 * caller must roll back.
 */
function swapForOneGang(search: VictimSearch, units: readonly VictimUnit[]): boolean {
  const { victims, transaction } = search;
  if (units.length < 2 || units.length > maxReplannedUnits) return false;
  const largest = Math.max(...units.map(({ members }) => members.length));
  for (const unit of units) victims.spare(unit);
  const tried = new Set<ApplicationEntry>();
  const isLarger = ({ app }: MemberEntry): boolean =>
    app.gangState?.disruption === "gang" && app.gangState.live > largest && !tried.has(app);
  for (const member of victims.candidates(isLarger)) {
    tried.add(member.app);
    if (tried.size > maxSingleGangs) break;
    if (transaction.attempt(() => search.evict(member) && search.fits())) return true;
  }
  return false;
}

function swapForLarger(search: VictimSearch, small: readonly VictimUnit[]): void {
  const { victims, demand, transaction } = search;
  const others = new OtherPreemptors(victims, demand);
  const checkpoint = transaction.checkpoint();
  for (const unit of small) victims.spare(unit);
  const larger = listLargerUnits(victims, demand, small, others);
  transaction.rollback(checkpoint);
  if (larger.units.length === 0) return;
  const presentPrice = (): Price => {
    const chosen = victims.chosenInScope();
    return priceOf(chosen, others.startingAfter(chosen, search.placements));
  };
  let best = presentPrice();
  const swapIfCheaper = (evict: () => boolean): boolean =>
    transaction.attempt(() => {
      if (!replaceVictims(search, evict)) return false;
      const price = presentPrice();
      if (priceOrder(price, best) >= 0) return false;
      best = price;
      return true;
    });
  const evictSeveral = (): boolean =>
    evictLarger(victims, demand, larger, small) && search.clearGuarantee() && search.addVictims();
  if (small.length > 1 && demand.asks.length > 1) swapIfCheaper(evictSeveral);
  // Trying a unit alone is costly, so first drop those that cannot beat `best`.
  const ownShare = shareOf(demand.total, transaction.partition.total);
  const singles = larger.units.filter((unit) => {
    // Count only as much of what all preemptors want as the unit frees or this demand needs.
    // Otherwise a long backlog would make every unit look cheap.
    const usable = Math.min(larger.wanted, Math.max(ownShare, shareOfUnit(unit)));
    return priceOrder(priceOf([unit], usable), best) < 0;
  });
  for (const { members } of singles.slice(0, maxSingleGangs))
    if (swapIfCheaper(() => !!members[0] && search.evict(members[0]) && search.fits())) break;
}

/**
 * Spares all victims in scope, and lets `evict` choose others. Returns whether those are enough,
 * stable, and within the limits on the rate of evictions. If not, the caller must roll back.
 */
function replaceVictims(search: VictimSearch, evict: () => boolean): boolean {
  const { victims } = search;
  search.restorePlanOnRollback();
  for (const unit of victims.chosenInScope()) victims.spare(unit);
  if (!evict()) return false;
  if (victims.chosen().length > 1) spareUnneeded(search);
  return search.isStable() && checkEvictionLimits(victims.view, victims.chosen()) === "now";
}

/**
 * Tries to evict surplus members in place of tasks and gangs' minimums. For example, two gangs that
 * each lose a spare worker keep running, whereas a gang that is evicted whole does not. It first
 * tries to replace all those victims at once, and then each gang that has surplus members alone.
 */
function swapForSurplus(search: VictimSearch): void {
  if (search.transaction.partition.root.surplusGangs.size === 0) return;
  const minimums = search.victims.chosenInScope().filter(({ cost }) => !cost.isSurplus);
  if (minimums.length === 0) return;
  const gangs = minimums.filter(({ app }) => app.gangState?.hasSurplus).slice(0, maxSingleGangs);
  // With only one victim, the second kind of try would repeat the first.
  const singleGangs = minimums.length > 1 ? gangs.map((unit) => [unit]) : [];
  for (const units of [minimums, ...singleGangs]) {
    const limit = totalCost(units);
    // Lost work does not count here. A member of a replaced gang is always cheaper, because that
    // gang then loses only a part.
    const isCheaper = ({ app, cost }: VictimUnit): boolean =>
      cost.isSurplus && (costClassOrder(cost, limit) < 0 || units.some((unit) => unit.app === app));
    swapForAllowed(search, units, isCheaper);
  }
}

/**
 * Tries to evict only a part of each optional group that was chosen whole. For example, such a
 * group runs 5 members and needs 4. After one victim, a second takes the whole group with it. If
 * the first has become unnecessary since, one member is enough again.
 */
function shrinkGroups(search: VictimSearch): void {
  // A surplus unit of several members is an optional group: its gang has its minimum without it.
  const groups = search.victims
    .chosenInScope()
    .filter(
      ({ app, cost, members }) => app.gangState?.tree && cost.isSurplus && members.length > 1,
    );
  for (const unit of groups.slice(0, maxSingleGangs)) {
    const inside = new Set(unit.members);
    const isPart = ({ members }: VictimUnit): boolean =>
      members.length < inside.size && members.every((member) => inside.has(member));
    if (unit.app.gangState?.disruption === "gang") swapForAllowed(search, [unit], isPart);
  }
}

function swapForAllowed(
  search: VictimSearch,
  units: readonly VictimUnit[],
  allows: (unit: VictimUnit) => boolean,
): void {
  const { victims, transaction } = search;
  // An earlier swap may have spared these units already.
  if (!units.every(victims.isChosen)) return;
  const wholes = units.filter(({ app }) => app.gangState?.disruption === "gang");
  const isSwapped = transaction.attempt(() => {
    for (const unit of units) victims.spare(unit);
    return victims.whileShrinking(wholes, () => victims.only(allows, () => search.addVictims()));
  });
  if (isSwapped) spareUnneeded(search);
}

/**
 * Spares the victims without which the demand still fits. The exact way plans the demand again for
 * each victim. That is too slow for many victims, so two rougher ways first thin those out.
 */
function spareUnneeded(search: VictimSearch): void {
  const { victims, demand, transaction } = search;
  if (victims.chosen().length > maxReplannedUnits) {
    const isThinned = transaction.attempt(() => spareAroundPlacements(search));
    // With a filter such as anti-affinity, a victim may block the plan from another node.
    if (!isThinned && dependsOnNeighbours(victims.view, demand)) {
      const costliestFirst = victims.chosen().sort((a, b) => costOrder(b.cost, a.cost));
      spareByHalves(search, costliestFirst);
    }
  }
  // For asks of one size, without topology or node filters, a plan only has to count free slots.
  const isCheapToPlan =
    demand.bounds.length === 1 &&
    !demand.app.gangState?.topologyKey &&
    conditionsKeyOf(victims.view, demand) === "";
  if (isCheapToPlan || victims.chosen().length <= maxReplannedUnits)
    victims.spareUnneeded(() => search.fits());
}

/**
 * Spares the victims that are not in the way of the present plan, checking only their own nodes and
 * the quotas. False if the demand then no longer fits; the caller must roll back.
 */
function spareAroundPlacements(search: VictimSearch): boolean {
  const { victims, transaction } = search;
  const packing = new Packing(victims.view, transaction);
  const byNode = Map.groupBy(search.placements, ({ node }): NodeEntry | null => node);
  const stillFits = ({ node }: MemberEntry): boolean => {
    const checkpoint = transaction.checkpoint();
    const fits = placeAsPlanned(packing, byNode.get(node) ?? []);
    transaction.rollback(checkpoint);
    return fits;
  };
  const before = victims.chosen().length;
  victims.spareUnneeded(
    ({ members }) => search.findFullScope() === undefined && members.every(stillFits),
  );
  // If nothing was spared, the present plan still holds.
  return victims.chosen().length === before || search.fits();
}

/**
 * Spares these units together or, if the demand then does not fit, each half in turn. This quickly
 * finds the few victims that block the plan from other nodes, as in a zone's anti-affinity.
 */
function spareByHalves(search: VictimSearch, units: readonly VictimUnit[]): void {
  const areSpared = search.transaction.attempt(() => {
    for (const unit of units) search.victims.spare(unit);
    return search.fits();
  });
  if (areSpared || units.length < 2) return;
  const half = Math.floor(units.length / 2);
  spareByHalves(search, units.slice(0, half));
  spareByHalves(search, units.slice(half));
}
