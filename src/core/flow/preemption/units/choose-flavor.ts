import type { Demand } from "../../../index/asks/demand.js";
import { hasNodes } from "../../../index/asks/variants.js";
import { findGuarantor, guaranteedFirst } from "../../../ledger/entitlement/guarantees.js";
import { findDemandShortage } from "../../../ledger/shortages.js";
import type { View } from "../../../ledger/view.js";
import { isPlan } from "../../planner/plan.js";
import { blockingReservations, planAround } from "../../reservation/backfill.js";
import type { NoVictims } from "../eviction.js";
import type { Nomination } from "./victim-search.js";

/** Of the failures in several flavors, the one that comes closest to a start counts. */
const failureOrder: readonly NoVictims[] = [
  "later",
  "too-young",
  "fits",
  "short",
  "no-help",
  "no-slot",
  "guarantee",
];

/**
 * The victims in the first flavor in which a demand can reclaim, or else preempt by another rule.
 * Evicting wastes work, so there are none while it could borrow in any flavor. Source: K-05.
 */
export function nominateInBestFlavor(
  view: View,
  demand: Demand,
  search: (variant: Demand) => Nomination | NoVictims,
): Nomination | NoVictims {
  const variants = guaranteedFirst(demand).filter(hasNodes);
  const failures: NoVictims[] = [];
  let best: Nomination | undefined;
  for (const variant of variants) {
    if (best !== undefined && (isReclaim(best) || findGuarantor(variant) === undefined)) break;
    const outcome = search(variant);
    if (typeof outcome === "string") failures.push(outcome);
    else if (best === undefined || isReclaim(outcome)) best = outcome;
  }
  if (best === undefined)
    return failureOrder.find((each) => failures.includes(each)) ?? "infeasible";
  const canStart = (variant: Demand): boolean =>
    variant !== best.demand &&
    findDemandShortage(variant) === undefined &&
    isPlan(planAround(view, variant, blockingReservations(view, variant)));
  return best.units.length > 0 && variants.some(canStart) ? "fits" : best;
}

function isReclaim({ units }: Nomination): boolean {
  return units.every(({ rule }) => rule === "guarantee");
}
