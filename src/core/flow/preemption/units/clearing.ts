import { totalOf } from "../../../index/asks/demand.js";
import type { Amounts } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import type { VictimCost } from "../../../policy/victim-order/unit-order.js";
import { costClassOrder, costOrder, totalCost } from "../../../policy/victim-order/unit-order.js";
import type { Packing, Placement } from "../../planner/packing.js";
import type { VictimSet } from "./victim-set.js";
import type { VictimUnit } from "./victim-unit.js";

/** One way to make space: the option that was tried, its victims, and where the members go. */
export interface Clearing<Option> {
  readonly option: Option;
  readonly units: readonly VictimUnit[];
  readonly cost: VictimCost;
  readonly placements: readonly Placement[];
}

/** Whether some victims may be considered. */
export type Affordable = (units: readonly VictimUnit[]) => boolean;

/**
 * Tries `clear` on each option, and returns the one with the cheapest victims among the first
 * `compared` that work; undefined if none does. Every trial is rolled back.
 *
 * @param estimates  if the options are sorted by these, it stops at one that promises no gain
 */
export function findClearing<Option>(
  victims: VictimSet,
  packing: Packing,
  options: readonly Option[],
  compared: number,
  clear: (option: Option) => boolean,
  isAffordable: Affordable = () => true,
  estimates?: ReadonlyMap<Option, VictimCost>,
): Clearing<Option> | undefined {
  const [checkpoint, { position }] = [packing.transaction.checkpoint(), victims];
  const placed = packing.placements.length;
  let best: Clearing<Option> | undefined;
  let left = compared;
  for (const option of options) {
    const estimate = estimates?.get(option);
    if (best !== undefined && estimate !== undefined && !isCheaper(estimate, best.cost)) break;
    const units = clear(option) ? victims.chosen(position) : undefined;
    if (units !== undefined && isAffordable(units)) {
      const cost = totalCost(units);
      if (best === undefined || costOrder(cost, best.cost) < 0)
        best = { option, units, cost, placements: packing.placements.slice(placed) };
      left = units.length === 0 ? 0 : left - 1;
    }
    packing.transaction.rollback(checkpoint);
    if (left === 0) break;
  }
  return best;
}

/** Whether `a` is cheaper than `b` by more than the rounding error of a sum in another order. */
function isCheaper(a: VictimCost, b: VictimCost): boolean {
  return (costClassOrder(a, b) || a.lostWork - b.lostWork * (1 - 1e-9)) < 0;
}

/** Evicts the victims and makes the placements of a clearing. Returns false if there is none. */
export function applyClearing(
  victims: VictimSet,
  packing: Packing,
  found: Clearing<unknown> | undefined,
): boolean {
  for (const unit of found?.units ?? []) victims.evict(unit);
  for (const { ask, node } of found?.placements ?? []) packing.place(ask, node);
  return found !== undefined;
}

/** Accepts victims that are no better protected and no larger than those of a known clearing. */
export function costsAtMost(
  { units: known, cost }: Clearing<unknown>,
  cluster: Amounts,
): Affordable {
  const sizeOf = (units: readonly VictimUnit[]): number =>
    shareOf(totalOf(units.flatMap(({ members }) => members)), cluster);
  return (units) => costClassOrder(totalCost(units), cost) <= 0 && sizeOf(units) <= sizeOf(known);
}
