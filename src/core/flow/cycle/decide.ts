import type { PartitionEntry } from "../../index/entries.js";
import { fileMoved } from "../../index/file-application.js";
import type { View } from "../../ledger/view.js";
import type { Decision } from "./decision.js";
import { ringAlarms } from "./ring-alarms.js";
import { tryClaim } from "./try-claim.js";
import { tryImpatient } from "./try-impatient.js";
import { tryPlacement } from "./try-placement.js";
import { tryPreemption } from "./try-preemption.js";
import { tryTakeover } from "./try-takeover.js";

/** One way to decide. It reads the view and writes nothing but the index's own memory. */
type Stage = (view: View, partition: PartitionEntry) => Decision | undefined;

/** Tried in this order; the first answer is the step's only one. Source: G-95. */
const stages: readonly Stage[] = [tryClaim, tryTakeover, tryImpatient, tryPlacement, tryPreemption];

/** What to do next in a partition, or undefined when nothing is left to do. */
export function decide(view: View, partition: PartitionEntry): Decision | undefined {
  ringAlarms(view, partition);
  if (partition.state === "Stopped" && partition.gangClaim !== null) {
    return { kind: "giveUpForGang", app: partition.gangClaim.app };
  }
  // Also when there is nothing to do: who has left is remembered until then.
  fileMoved(partition);
  partition.waiting.requeue();
  if (!canSchedule(partition)) return undefined;
  for (const stage of stages) {
    const decision = stage(view, partition);
    if (decision !== undefined) return decision;
  }
  return undefined;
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
  const { impatient, gangClaim } = partition;
  const isGangFirst = gangClaim === null ? impatient.isReady : gangClaim.isReady;
  if (!canSchedule(partition)) return undefined;
  const next = tryClaim(view, partition) ?? tryTakeover(view, partition);
  return next ?? (isGangFirst ? undefined : tryPlacement(view, partition));
}
