import { must } from "../../base/fail.js";
import { memberOrder } from "../../index/bundle.js";
import type { Demand } from "../../index/demand.js";
import type { MemberEntry } from "../../index/entries.js";
import type { ReservationEntry } from "../../index/reservation-entry.js";
import { findDemandShortage } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { isPlan } from "../planner/plan.js";
import { planNominated } from "../preemption/nominate.js";
import { planAround, reservationsInWay } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";
import type { Stop } from "./stop.js";

/** Starts a demand through the gang planner, or says what is in its way. Source: B-02, B-10. */
export function tryDemand(
  view: View,
  demand: Demand,
  inWay?: readonly ReservationEntry[],
): Decision | Stop {
  const isNominated = demand.isGang
    ? demand.app.nominatedCount > 0 && demand.asks.some(isNominee)
    : isNominee(demand.first);
  const plan = isNominated
    ? planNominated(view, demand)
    : (findDemandShortage(demand) ??
      planAround(view, demand, inWay ?? reservationsInWay(view, demand)));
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
  return claim?.nominated === true;
}
