import { must } from "../../base/fail.js";
import { descending } from "../../base/order.js";
import type { Demand } from "../../index/asks/demand.js";
import { usesStartGate } from "../../index/asks/eligibility.js";
import { needsFlavor, variantIn } from "../../index/asks/variants.js";
import { guaranteedFirst } from "../../ledger/entitlement/guarantees.js";
import { placesFor } from "../../ledger/held-places.js";
import { findDemandShortage } from "../../ledger/shortages.js";
import type { Decision } from "./decision.js";
import { type Failure, isAtNodes, isFailure } from "./failure.js";

/**
 * Starts a demand in the first flavor that works. It tries the flavors of its held places first,
 * and then those that a guarantee covers.
 */
export function tryFlavors(
  demand: Demand,
  attempt: (variant: Demand) => Decision | Failure,
): Decision | Failure {
  if (!needsFlavor(demand)) return attempt(demand);
  const held = placesFor(demand).map(({ size }) => size.flavor);
  const variants = guaranteedFirst(demand).sort(
    descending(({ flavor }) => Number(held.includes(flavor))),
  );
  const byFlavor = new Map<string | undefined, Failure>();
  for (const variant of variants) {
    const outcome = findGateShortage(variant) ?? attempt(variant);
    if (!isFailure(outcome)) return outcome;
    byFlavor.set(variant.flavor, outcome);
  }
  // Callers look for a shorter job behind a reservation, and split a class that a filter refuses.
  const failures = [...byFlavor.values()];
  const main =
    failures.find(({ at }) => at === "reserved") ?? failures.find(isAtNodes) ?? failures[0];
  const refused =
    failures.find((each) => "isByTags" in each) ?? failures.find((each) => "requeueHint" in each);
  return Object.assign({}, refused, must(main, "a demand has a variant"), { byFlavor });
}

/**
 * Checks the whole gang against the quota of one placeholder's flavor. Under the gate `quota`, the
 * first placeholder fixes the flavor for all.
 */
function findGateShortage({ app, isGang, flavor }: Demand): Failure | undefined {
  if (isGang || app.gangState === null || !usesStartGate(app)) return undefined;
  return findDemandShortage(variantIn(app.gangState.demand, flavor));
}
