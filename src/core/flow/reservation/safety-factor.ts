// Jobs that are backfilled on a prediction may outlast it, and so let in further jobs, without end.
// A holder therefore takes the next of three safety factors once it would fit but for the work that
// has started under the present one. From then on it counts on no guessed end of the earlier work,
// which may be a notebook. Each step takes no longer than the longest job, and the last factor
// trusts no prediction. With one more such time for backfilled jobs that have a limit, the holder
// starts within four times the longest job. Behind one long job that it cannot avoid, it keeps its
// factor, and short jobs are backfilled all the while.

import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import { findPostponement, isOvertaken, updatePostponement } from "../../ledger/reservations.js";
import { findShortScopes } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { safetyFactors } from "../../model/partition/run-times.js";
import { during, noSpan } from "../member/open-nodes.js";
import { findOpening } from "./around-windows.js";
import { type Forecast, forecastNodes, forecastQuota, outside } from "./forecast.js";

/**
 * The factor by which a demand stretches the predicted run times of other jobs, at first 1. It
 * outlasts a lapse of the demand's reservation.
 */
export function safetyFactorOf(demand: Demand): number {
  return findPostponement(demand)?.safetyFactor ?? 1;
}

/** Call this after a plan. It gives a holder its first safety factor, or the next one. */
export function reviewSafetyFactor(view: View, entry: ReservationEntry): void {
  const { demand, row, app } = entry;
  const record = findPostponement(demand);
  const guessingSince = record?.guessingSince ?? (row.isFirm ? undefined : row.madeAt);
  if (guessingSince === undefined) return;
  const [factor, ignoresUntil] = [safetyFactorOf(demand), row.ignoresUntil ?? null];
  if (record?.safetyFactor !== factor || record.ignoresUntil !== ignoresUntil)
    updatePostponement(demand, { guessingSince, safetyFactor: factor, ignoresUntil });
  // Work that started while the job was not the holder was not let in by its guesses. A holder that
  // was overtaken continues its step, or frequent urgent jobs would keep it from ever completing
  // one.
  const heldSince = isOvertaken(demand) ? guessingSince : (record?.heldSince ?? row.madeAt);
  const since = Math.max(guessingSince, heldSince);
  // A new reservation takes the last step again, because it waits for all work at first.
  const next = safetyFactors.find((each) => each > factor);
  if (since === view.now || (next === undefined && ignoresUntil !== null)) return;
  if (!isDelayedByGuesses(view, entry, since)) return;
  const safetyFactor = next ?? factor;
  updatePostponement(demand, { guessingSince: view.now, safetyFactor, ignoresUntil: since });
  app.partition.reservations.invalidate(entry);
}

/**
 * Whether a holder has to wait only because of the work that has started since a time. That work
 * must have been expected to end by the holder's start, or the holder has a better plan.
 */
function isDelayedByGuesses(view: View, entry: ReservationEntry, since: Millis): boolean {
  const { demand, row, startAt, nodes, scopes, app } = entry;
  const { ends, reservations } = app.partition;
  if (row.startAt === null || findOpening(view, demand, view.now) === startAt) return false;
  if (!mayWaitForBackfill(entry, since)) return false;
  // Work that has overtaken the holder was not let in by a guess.
  if (isOvertaken(demand) && !ends.isTimeout(row, startAt)) return false;
  // Seen from the beginning of the step, no prediction of that work has failed yet.
  const { stretchedAt: _, safetyFactor: __, ...assumed } = row;
  const horizon = {
    ...assumed,
    plannedAt: since + 1,
    ignoresUntil: since,
    ...(ends.limitedCount > 0 && { ignoresLimits: true as const }),
  };
  const beatsPlan = (forecast: Forecast | undefined): boolean =>
    forecast !== undefined && forecast.startAt <= startAt;
  if (nodes.size === 0) return beatsPlan(forecastQuota(demand, scopes, horizon));
  const others = reservations.all.filter((other) => other !== entry && other.nodes.size > 0);
  const allowed = outside(others.map((other) => other.nodes));
  return beatsPlan(during(view, noSpan, () => forecastNodes(view, demand, horizon, allowed)));
}

/**
 * False if a holder lacks only its own nodes, and nothing can have been backfilled there since a
 * time. It then keeps what it has collected, even if other work is new, as after a gang's restart.
 */
function mayWaitForBackfill({ demand, row, nodes }: ReservationEntry, since: Millis): boolean {
  if (nodes.size === 0 || row.refused > 0 || demand.remainder !== undefined) return true;
  for (const { members } of nodes.keys())
    for (const { placedAt, app } of members) {
      const { runTimeLimitMs, predictedRunTimeMs } = app.submission;
      if (placedAt > since && (runTimeLimitMs ?? predictedRunTimeMs) !== undefined) return true;
    }
  return findShortScopes(demand).scopes.length > 0;
}
