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
 * Whether an ask waits only for resources. A gang's first placeholder may preempt once the start
 * gate would admit it. Source: C-221, C-223.
 */
export function waitsOnlyForResources({ app, shape }: MemberEntry): boolean {
  const { placeholder, taskGroupName: group } = shape;
  const eligibility = eligibilityOf({ app, placeholder, group, reservationStatus: "fresh" });
  // Backoff does not prevent reclaiming a guarantee.
  if (eligibility !== "gang") return eligibility === "placement" || eligibility === "paused";
  return app.partition.choices.startGate === "quota" && findGangShortage(app) === undefined;
}

/** The whole minimum of an ask's gang, or the ask alone. Source: B-12. */
export function findPreemptingDemand(ask: MemberEntry): Demand | undefined {
  const gang = findGangDemandFor(ask);
  if (gang === undefined || !needsNodesAtOnce(gang))
    return waitsOnlyForResources(ask) ? demandOfAsk(ask) : undefined;
  return gang.asks.some(({ claim }) => claim === null) ? gang : undefined;
}
