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

/** A scheduling stage. It leaves nothing changed except the index's caches. */
type Stage = (view: View, partition: PartitionEntry) => Decision | undefined;

/** Tried in order until one returns a decision. Source: G-95. */
const stages: readonly Stage[] = [tryClaim, tryTakeover, tryPlacementOrReservation, tryPreemption];

/** The next decision for a partition; undefined if there is none. */
export function decide(view: View, partition: PartitionEntry): Decision | undefined {
  ringAlarms(view, partition);
  reconcileGangs(view, partition);
  // Reindex even if there is nothing to do, so that removed applications are not retained.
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

/** False if the partition is stopped, or has no pending asks or no capacity. Source: C-07. */
function canSchedule(partition: PartitionEntry): boolean {
  return (
    partition.state !== "Stopped" &&
    partition.root.pendingCount > 0 &&
    partition.total.some((amount) => amount > 0)
  );
}

/**
 * The next placement, for queries. It neither preempts nor reserves, so later calls are unaffected.
 * Undefined if another kind of decision comes first.
 */
export function findNext(view: View, partition: PartitionEntry): Decision | undefined {
  if (!canSchedule(partition) || partition.reservations.staleCount > 0) return undefined;
  const next = tryClaim(view, partition) ?? tryTakeover(view, partition);
  if (next !== undefined) return next;
  partition.reservations.restartScan();
  return tryPlacementOrReservation(view, partition);
}
