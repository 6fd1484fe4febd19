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
 * Searches for victims in each flavor of a demand. It takes the first flavor in which the demand
 * reclaims a guarantee, or else the first in which another rule finds victims. Evicting wastes
 * work, so it returns `fits` instead if the demand could start in another flavor without victims.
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
