import { memberOrder } from "../../index/asks/ask-set.js";
import { eligibilityOf } from "../../index/asks/eligibility.js";
import type { PartitionEntry } from "../../index/entries.js";
import { usesGangPreemption } from "../../index/preemption/preemptor-rules.js";
import { findStopped } from "../../index/queues/find-up.js";
import type { View } from "../../ledger/view.js";
import type { Decision } from "./decision.js";
import { placedBy } from "./decision.js";
import { isFailure } from "./failure.js";
import { tryAsk } from "./try-ask.js";
import { tryPreemption } from "./try-preemption.js";
import { tryPlacementOrReservation } from "./try-reservation.js";

/** A job does not start ahead of a due preemptor that would then evict it. */
export function tryStart(view: View, partition: PartitionEntry): Decision | undefined {
  const next = tryPlacementOrReservation(view, partition);
  if (next === undefined || !usesGangPreemption(partition)) return next;
  const required = tryRequiredFirst(view, partition, next);
  if (required !== undefined) return required;
  partition.preemptionQueue.recordChange(view.now);
  const demand = partition.preemptionQueue.hasDue(view.now) ? placedBy(next) : undefined;
  return (demand?.first.claim === null && tryPreemption(view, partition, demand)) || next;
}

/** An ask that can run on one node only would evict the work that is about to start there. */
function tryRequiredFirst(
  view: View,
  { waiting: { byRequiredNode } }: PartitionEntry,
  next: Decision,
): Decision | undefined {
  if (byRequiredNode.size === 0) return undefined;
  const placements =
    next.kind === "place" ? [next.placement] : next.kind === "startGang" ? next.placements : [];
  for (const { ask: other, node } of placements) {
    if (other.shape.requiredNode !== null) continue;
    for (const ask of [...(byRequiredNode.get(node.id) ?? [])].sort(memberOrder)) {
      const isReady =
        ask.askSet !== null &&
        eligibilityOf(ask.askSet) === "placement" &&
        findStopped(ask.app.queue) === undefined;
      const outcome = isReady && ask.shape.priority >= other.shape.priority && tryAsk(view, ask);
      if (outcome && !isFailure(outcome)) return outcome;
    }
  }
  return undefined;
}
