import type { PartitionEntry } from "../../index/entries.js";
import { fileMoved } from "../../index/file-application.js";
import type { View } from "../../ledger/view.js";
import { reconcileGangs } from "../application/reconcile-gangs.js";
import { findExpiredGang } from "../preemption/degraded-gangs.js";
import type { Decision } from "./decision.js";
import { ringAlarms } from "./ring-alarms.js";
import { tryClaim } from "./try-claim.js";
import { tryPreemption } from "./try-preemption.js";
import { tryPlacementOrReservation, tryRenewal } from "./try-reservation.js";
import { tryTakeover } from "./try-takeover.js";

/** One way to decide. It reads the view and writes nothing but the index's own memory. */
type Stage = (view: View, partition: PartitionEntry) => Decision | undefined;

/** Tried in this order; the first answer is the step's only one. Source: G-95. */
const stages: readonly Stage[] = [tryClaim, tryTakeover, tryPlacementOrReservation, tryPreemption];

/** What to do next in a partition, or undefined when nothing is left to do. */
export function decide(view: View, partition: PartitionEntry): Decision | undefined {
  ringAlarms(view, partition);
  reconcileGangs(view, partition);
  // Also when there is nothing to do: who has left is remembered until then.
  fileMoved(partition);
  partition.waiting.requeue();
  const renewal = tryRenewal(view, partition);
  if (renewal !== undefined) return renewal;
  for (const stage of canSchedule(partition) ? stages : []) {
    const decision = stage(view, partition);
    if (decision !== undefined) return decision;
  }
  const app = findExpiredGang(view, partition);
  return app && { kind: "releaseGang", app };
}

/**
 * Without anything pending, any capacity, or while it is stopped, nothing happens. Source: C-07.
 */
function canSchedule(partition: PartitionEntry): boolean {
  return (
    partition.state !== "Stopped" &&
    partition.root.pendingCount > 0 &&
    partition.total.some((amount) => amount > 0)
  );
}

/**
 * Who would be placed next, for a question: nobody is told to go and nothing is kept for anybody,
 * so nothing that a later call needs is used up. Undefined where something else comes first.
 */
export function findNext(view: View, partition: PartitionEntry): Decision | undefined {
  if (!canSchedule(partition) || partition.reservations.staleCount > 0) return undefined;
  const next = tryClaim(view, partition) ?? tryTakeover(view, partition);
  if (next !== undefined) return next;
  partition.reservations.restartScan();
  return tryPlacementOrReservation(view, partition);
}
