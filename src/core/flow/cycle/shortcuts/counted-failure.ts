import type { Demand } from "../../../index/asks/demand.js";
import type { ReservationEntry } from "../../../index/reservations/reservation-entry.js";
import { neverRequeue } from "../../../index/waiting/wait-list.js";
import { findShortage } from "../../../ledger/shortages.js";
import type { View } from "../../../ledger/view.js";
import { findKeptAnswers } from "../../planner/feasibility.js";
import { findShortBound } from "../../planner/plan.js";
import { blockingReservations, type Reserved } from "../../reservation/backfill.js";
import type { Failure } from "../failure.js";
import { findMainFilter, isDeniedBy, type SpareSlots } from "./spare-slots.js";

/** Not so with held, nominated or exchangeable capacity, or a fixed node, domain or flavor. */
export function dependsOnlyOnKey({ app, asks, first, remainder }: Demand): boolean {
  if (remainder !== undefined || app.held !== null || app.gangState?.flavors?.size) return false;
  if (app.nominatedCount > 0 || first.mayReserve || first.shape.requiredNode !== null) return false;
  const { gangState, reservation } = app;
  if (reservation !== null && mayExchangeNodes(reservation)) return false;
  return !gangState?.topologyKey || (gangState.live === 0 && app.pendingCount === asks.length);
}

/** A holder that starts early leaves its nodes to the others, which an equal demand does not. */
function mayExchangeNodes({ nodes, app }: ReservationEntry): boolean {
  return nodes.size > 0 && app.partition.root.reservations.length > 1;
}

/** Why a filtered demand fails, if counting shows it. The planner would search every node. */
export function findCountedFailure(
  view: View,
  demand: Demand,
  spareSlots: SpareSlots,
): Failure | undefined {
  const {
    app,
    total,
    bounds: [bound],
  } = demand;
  if (!view.shortcuts.countedFailures || !view.host.conditionsOf || !bound) return undefined;
  if (!dependsOnlyOnKey(demand) || findShortage(app, total) !== undefined) return undefined;
  const short = findShortBound(app.partition.nodeIndex, demand);
  if (short !== undefined) return short;
  const filter = findMainFilter(view, demand);
  const accepted = filter && findKeptAnswers(view, app.partition, filter);
  if (accepted === undefined && app.partition.root.reservations.length === 0) return undefined;
  const slots = spareSlots.findShortage(bound, accepted);
  if (slots === undefined) return undefined;
  if (slots.free < bound.count) return { at: "host", requeueHint: neverRequeue };
  const blocking = blockingReservations(view, demand);
  const reservation = slots.denied[0]?.[0];
  if (!reservation || !isDeniedBy(slots, bound, (each) => blocking.includes(each)))
    return undefined;
  const failure: Reserved = { at: "reserved", reservation, scope: null };
  return accepted ? { ...failure, requeueHint: neverRequeue } : failure;
}
