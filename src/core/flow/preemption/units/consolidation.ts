import type { Demand } from "../../../index/asks/demand.js";
import type { QueueEntry } from "../../../index/entries.js";
import { movesOthersAt } from "../../../index/preemption/preemptor-rules.js";
import { queuesUp } from "../../../index/queues/find-up.js";
import { maximumAt, overcommitAt } from "../../../index/queues/headroom.js";
import { settledUsage } from "../../../ledger/entitlement/guarantees.js";
import type { View } from "../../../ledger/view.js";
import { amountIn } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { blockingReservations, findReservedHeadroom } from "../../reservation/backfill.js";
import { reachableLeaves } from "../victim-queues.js";
import type { VictimRules } from "./victim-rules.js";
import { lowestPriorityOf } from "./victim-rules.js";
import type { Candidate } from "./victim-unit.js";

/**
 * The rules for a demand that fits only if smaller work moves: those of reclaim, and for any other
 * unit the rule `consolidation`. With one 1-GPU task on each of two 8-GPU nodes, one task restarts
 * beside the other, and a job of 8 starts.
 *
 * @param reclaim  what it may evict without a new place
 * @returns undefined if no work may be moved for it
 */
export function consolidationRules(
  view: View,
  demand: Demand,
  reclaim: VictimRules | undefined,
  isGuaranteed: boolean,
): VictimRules | undefined {
  const { app, total } = demand;
  if (!isGuaranteed && view.now < movesOthersAt(demand)) return undefined;
  if (!reclaim?.leaves.size && !fitsInSum(demand)) return undefined;
  const allows = ({ settings }: QueueEntry): boolean =>
    settings.preemptionPolicy !== "disabled" &&
    (settings.consolidation === "always" || (settings.consolidation !== undefined && isGuaranteed));
  const priority = lowestPriorityOf(demand);
  const others = reachableLeaves(
    app.queue,
    priority,
    (queue) => queue.children.length > 0 || allows(queue),
  );
  const movable = [...others, [app.queue, priority] as const].filter(([leaf]) => allows(leaf));
  if (movable.length === 0) return undefined;
  // Moves free nothing in sum, so a borrower must not need what is being collected for a holder.
  const blocking = isGuaranteed ? [] : blockingReservations(view, demand);
  const { root } = app.partition;
  const lacksSpare = blocking.some(
    (entry) => entry.scopes.includes(root) && !entry.hasHeadroomFor(root, total),
  );
  if (lacksSpare || findReservedHeadroom(demand, blocking)) return undefined;
  const share = shareOf(total, app.partition.total);
  return {
    types: total.types,
    ...reclaim,
    leaves: new Map([...(reclaim?.leaves ?? []), ...movable]),
    preemptor: app,
    refusesSize: undefined,
    moves: reclaim?.leaves.size ? "some" : "only",
    ruleFor: (unit) =>
      reclaim?.ruleFor(unit) ??
      (allows(unit.app.queue) && isMovable(unit) && shareOf(unit.size, app.partition.total) < share
        ? "consolidation"
        : undefined),
  };
}

/** Counts the preemptions in progress as complete. */
function fitsInSum({ app, total }: Demand): boolean {
  return queuesUp(app.queue).every((queue) =>
    total.types.every(
      (type) =>
        settledUsage(queue, type) + amountIn(total, type) <=
        maximumAt(queue, type) + overcommitAt(queue, type),
    ),
  );
}

/**
 * A unit that would not come back as it is stays: a placeholder, a lone driver, a degraded gang.
 */
function isMovable({ app, members }: Candidate): boolean {
  if (
    (app.held !== null && app.gangState?.hasVictimUnits) ||
    app.gangState?.tree?.degraded.size ||
    app.nominatedCount > 0 ||
    app.gangState?.isBelowMinimum
  )
    return false;
  return members.every(
    ({ shape, status }) =>
      status === "allocated" &&
      shape.preemptionPolicy.movable !== false &&
      !shape.placeholder &&
      (!shape.originator || members.length === app.realCount),
  );
}
