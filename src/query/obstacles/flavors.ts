import { must } from "../../core/base/fail.js";
import { eligibleNodes, isInfeasible } from "../../core/flow/planner/feasibility.js";
import { findOwnReservation } from "../../core/flow/reservation/precedence.js";
import type { Demand } from "../../core/index/asks/demand.js";
import { hasAlternatives } from "../../core/index/asks/tree/subgang-demand.js";
import {
  baseOf,
  hasNodes,
  needsFlavor,
  originalOf,
  standIn,
  variantsOf,
} from "../../core/index/asks/variants.js";
import type { MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";

/** The variant by which queries describe a demand: the reserved one, or the first feasible. */
export function likeliestVariant(view: View, demand: Demand): Demand {
  if (!needsFlavor(demand)) return demand;
  const variants = variantsOf(demand);
  const reserved = findOwnReservation(demand)?.row.flavor;
  const feasible = (each: Demand): boolean => !isInfeasible(view, each);
  return (
    variants.find(({ flavor }) => flavor === reserved) ??
    variants.find((each) => feasible(each) && eligibleNodes(view, each).size > 0) ??
    variants.find(feasible) ??
    must(variants.find(hasNodes) ?? variants[0], "a demand has a variant")
  );
}

/** An ask as it takes part in a variant of its demand. */
export function askIn({ asks, flavor }: Demand, ask: MemberEntry): MemberEntry {
  if (flavor === undefined) return ask;
  return asks.find((each) => originalOf(each) === ask) ?? standIn(ask, flavor);
}

/** The pending reason of the likeliest variant, with those of all that have nodes. */
export function describeFlavors(
  likeliest: Demand,
  describe: (variant: Demand) => Obstacle,
): Obstacle {
  const main = describe(likeliest);
  // One choice of groups proves nothing about what the others could do in a flavor.
  const isOneChoice = main.kind !== "never" && hasAlternatives(likeliest);
  const describeOther = (variant: Demand): Obstacle => {
    const obstacle = describe(variant);
    return isOneChoice && obstacle.kind === "never" ? obstacle.because : obstacle;
  };
  const flavors = variantsOf(baseOf(likeliest))
    .filter(hasNodes)
    .map((each) =>
      Object.freeze({
        flavor: each.flavor ?? "",
        obstacle: Object.freeze(each === likeliest ? main : describeOther(each)),
      }),
    );
  return { ...main, flavors: Object.freeze(flavors) };
}
