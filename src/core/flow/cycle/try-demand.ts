import { must } from "../../base/fail.js";
import { memberOrder } from "../../index/asks/ask-set.js";
import type { Demand } from "../../index/asks/demand.js";
import type { MemberEntry } from "../../index/entries.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import { findDemandShortage } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { isPlan } from "../planner/plan.js";
import { planNominated } from "../preemption/units/nominate.js";
import { blockingReservations, planAround } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";
import type { Failure } from "./failure.js";

/** Starts a demand through the gang planner, or says what is in its way. Source: B-02, B-10. */
export function tryDemand(
  view: View,
  demand: Demand,
  blocking?: readonly ReservationEntry[],
): Decision | Failure {
  const isNominated = demand.isGang
    ? demand.app.nominatedCount > 0 && demand.asks.some(isNominee)
    : isNominee(demand.first);
  const plan = isNominated
    ? planNominated(view, demand)
    : (findDemandShortage(demand) ??
      planAround(view, demand, blocking ?? blockingReservations(view, demand)));
  if (plan === "void") return { kind: "endNomination", demand };
  if (!isPlan(plan)) return plan;
  if (!demand.isGang) return { kind: "place", placement: must(plan[0], "a plan places its ask") };
  return {
    kind: "startGang",
    demand,
    placements: [...plan].sort((a, b) => memberOrder(a.ask, b.ask)),
  };
}

function isNominee({ claim }: MemberEntry): boolean {
  return claim?.kind === "nomination";
}
