// Jobs that are backfilled on a prediction may outlast it, and so let in further jobs, without end.
// A holder therefore takes the next of three safety factors once all the work has left its way that
// was running when it got the present one. That takes no longer than the longest job, and the last
// factor trusts no prediction. With one more such time for backfilled jobs that have a limit, the
// holder starts within four times the longest job (promise 8). Behind one long job, it keeps its
// factor, and short jobs are backfilled all the while.

import type { Demand } from "../../index/asks/demand.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import {
  findPostponement,
  hasOutlastedSafetyFactor,
  notePostponement,
} from "../../ledger/reservations.js";
import type { View } from "../../ledger/view.js";
import { nextSafetyFactor, safetyFactors } from "../../model/partition/run-times.js";
import { findOpening } from "./around-windows.js";

/** By how much a demand stretches predictions. A lapse does not reset that. Source: B-31. */
export function safetyFactorOf({ now, profile }: View, demand: Demand): number {
  const { guessingSince, safetyFactor } = findPostponement(demand) ?? {};
  if (typeof safetyFactor === "number") return safetyFactor;
  // A record from before 0.15 has no factor until its next plan. It had earned one every 12 hours.
  const steps = (2 * (now - (guessingSince ?? now))) / profile.timing.gangClaimTimeoutMs;
  return safetyFactors[Math.min(Math.floor(steps), safetyFactors.length - 1)] ?? 1;
}

/** After a plan: gives a holder its first safety factor, or the next one. */
export function reviewSafetyFactor(view: View, entry: ReservationEntry): void {
  const { demand, row, startAt, app } = entry;
  const record = findPostponement(demand);
  const since = record?.guessingSince ?? (row.isFirm ? undefined : row.madeAt);
  if (since === undefined) return;
  const factor = safetyFactorOf(view, demand);
  if (record?.safetyFactor !== factor)
    notePostponement(demand, { guessingSince: since, safetyFactor: factor });
  if (since === view.now || !hasOutlastedSafetyFactor(entry)) return;
  // No prediction has failed a holder that fits now, or as soon as a window opens its nodes.
  if (findOpening(view, demand, view.now) === startAt) return;
  notePostponement(demand, {
    guessingSince: view.now,
    safetyFactor: nextSafetyFactor(factor) ?? factor,
  });
  app.partition.reservations.invalidate(entry);
}
