import type { Demand } from "../../index/asks/demand.js";
import { demandOfAsk } from "../../index/asks/demand.js";
import {
  eligibilityOf,
  findGangDemandFor,
  needsNodesAtOnce,
} from "../../index/asks/eligibility.js";
import type { MemberEntry } from "../../index/entries.js";
import { findGangShortage } from "../../ledger/shortages.js";

/**
 * Whether an ask waits only for resources, and so may preempt. A member that waits for a
 * placeholder does not. A gang's first placeholder does once the start gate would admit the gang.
 */
export function waitsOnlyForResources({ app, shape }: MemberEntry): boolean {
  const { placeholder, taskGroupName: group } = shape;
  const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
  // Backoff does not prevent reclaiming a guarantee.
  if (eligibility !== "gang") return eligibility === "placement" || eligibility === "paused";
  return app.partition.choices.startGate === "quota" && findGangShortage(app) === undefined;
}

/**
 * Returns what an ask would preempt for: the whole minimum of its gang, or the ask alone. Returns
 * undefined if the ask waits for something else, or if every ask of that minimum already has a
 * claim.
 */
export function findPreemptingDemand(ask: MemberEntry): Demand | undefined {
  const gang = findGangDemandFor(ask);
  if (gang === undefined || !needsNodesAtOnce(gang))
    return waitsOnlyForResources(ask) ? demandOfAsk(ask) : undefined;
  return gang.asks.some(({ claim }) => claim === null) ? gang : undefined;
}
