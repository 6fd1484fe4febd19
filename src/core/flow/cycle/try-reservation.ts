import { usesStartGate } from "../../index/asks/eligibility.js";
import { reindexMarked, requeueFiltered } from "../../index/asks/reindex.js";
import type { PartitionEntry } from "../../index/entries.js";
import { candidatesOf } from "../../index/reservations/holder-candidates.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import type { View } from "../../ledger/view.js";
import { chooseHolder, leavesInOrder, mayAnyReserve } from "../reservation/choose-holder.js";
import { findStale, renewReservation } from "../reservation/renew.js";
import { type Decision, placedBy } from "./decision.js";
import { isFailure } from "./failure.js";
import { GangAdmission } from "./gate/gang-admission.js";
import { tryDemand } from "./try-demand.js";
import { tryPlacement } from "./try-placement.js";

/** Plans a stale reservation again, so that placements are checked against valid ones. */
export function tryRenewal(view: View, partition: PartitionEntry): Decision | undefined {
  const stale = findStale(partition);
  if (stale === undefined) return undefined;
  const start =
    view.shortcuts.holderFirst && isFirstInOrder(stale) && !mayBeOutranked(view, stale)
      ? tryHolder(view, stale)
      : undefined;
  if (start !== undefined) return start;
  const plan = renewReservation(view, stale);
  return plan === undefined
    ? { kind: "endReservation", app: stale.app }
    : { kind: "setReservation", plan };
}

/** Such a holder starts as soon as it fits, which saves planning its reservation once more. */
function isFirstInOrder({ app, demand }: ReservationEntry): boolean {
  if (demand.subgang !== undefined) return false;
  const { choices, gangs, root, reservations, state } = app.partition;
  if (!choices.backfill || !demand.isGang || state === "Stopped") return false;
  if (gangs.degraded.size + root.claim.below.size > 0 || reservations.all.length > 1) return false;
  return (
    candidatesOf(app.queue).first?.app === app && leavesInOrder(root).next().value === app.queue
  );
}

/** Owners and due preemptors go before the queue order. */
function mayBeOutranked({ now }: View, { app: { partition } }: ReservationEntry): boolean {
  partition.preemptionQueue.recordChange(now);
  return partition.guaranteedQueues.size > 0 || partition.preemptionQueue.hasDue(now);
}

function tryHolder(view: View, { demand }: ReservationEntry): Decision | undefined {
  const { askSet } = demand.first;
  if (askSet === null) return undefined;
  const outcome = usesStartGate(demand.app)
    ? new GangAdmission(view).admit(askSet)
    : tryDemand(view, demand);
  return isFailure(outcome) ? undefined : outcome;
}

/** The next placement, unless a blocked demand that comes before it gets a reservation first. */
export function tryPlacementOrReservation(
  view: View,
  partition: PartitionEntry,
): Decision | undefined {
  const next = tryPlacement(view, partition) ?? tryGatedHolders(view, partition);
  if (view.shortcuts.mayAnyReserve && !mayAnyReserve(view, partition)) return next;
  const demand = next && placedBy(next);
  if (next !== undefined && demand === undefined) return next;
  if (partition.waiting.refused.length > 0) {
    requeueFiltered(partition, []);
    reindexMarked(partition);
  }
  const plan = chooseHolder(view, partition, demand);
  return plan === undefined ? next : { kind: "setReservation", plan };
}

/** A holder is not held back by an earlier gang that could get no reservation itself. */
function tryGatedHolders(view: View, { reservations }: PartitionEntry): Decision | undefined {
  for (const entry of reservations.all) {
    const decision =
      entry.startAt <= view.now && usesStartGate(entry.app) ? tryHolder(view, entry) : undefined;
    if (decision !== undefined) return decision;
  }
  return undefined;
}
