import type { Demand } from "../../index/asks/demand.js";
import {
  findGuarantor,
  guaranteesFit,
  isGuaranteedAgainst,
} from "../../ledger/entitlement/guarantees.js";
import { comparePriority } from "../../ledger/entitlement/priority.js";
import { findFull } from "../../ledger/shortages.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { during, spanOf } from "../member/open-nodes.js";
import type { Placement } from "../planner/packing.js";
import { isPlan, planPlacement } from "../planner/plan.js";
import { blockingReservations, planAround } from "./backfill.js";

/**
 * Places a preemptor that fits, and that only reservations keep waiting, provided that it is within
 * its guarantee. It could evict running work, so capacity that is merely kept idle for a holder
 * does not stop it either.
 *
 * @returns undefined if it cannot pass those reservations
 */
export function planPassing(
  view: View,
  transaction: Transaction,
  demand: Demand,
): readonly Placement[] | undefined {
  if (!demand.app.partition.options.ownersFirst || findGuarantor(demand) === undefined)
    return undefined;
  const blocking = blockingReservations(view, demand);
  const kept = blocking.filter((entry) => !mayPass(view, transaction, demand, entry.demand));
  if (kept.length === blocking.length) return undefined;
  const plan = planAround(view, demand, kept);
  return isPlan(plan) ? plan : undefined;
}

/** Whether a preemptor within its guarantee may start although that delays a holder. */
function mayPass(view: View, transaction: Transaction, demand: Demand, holder: Demand): boolean {
  const { queue } = holder.app;
  const isLower = comparePriority(demand, holder) < 0;
  if (queue !== demand.app.queue)
    return !isLower && isGuaranteedAgainst(demand, queue) && guaranteesFit(demand, holder);
  // Priority decides which job gets the guarantee, but not that it stays unused for a borrower.
  if (isLower && findGuarantor(holder) !== undefined) return false;
  return !fitsWithoutLeaf(view, transaction, holder);
}

/**
 * Whether a holder would fit if the other work of its own leaf ended. Such a holder is not passed,
 * or small jobs of that leaf would starve it.
 */
function fitsWithoutLeaf(view: View, transaction: Transaction, holder: Demand): boolean {
  const { queue, scopes, reservation } = holder.app;
  const span = spanOf(holder.app, Math.max(view.now, reservation?.startAt ?? 0));
  const checkpoint = transaction.checkpoint();
  for (const app of queue.applications) {
    if (app === holder.app && holder.isGang) continue;
    for (const member of app.members.values())
      if (member.status === "allocated") transaction.evict(member);
  }
  const fits =
    findFull(scopes, holder.total) === undefined &&
    isPlan(during(view, span, () => planPlacement(view, transaction, holder)));
  transaction.rollback(checkpoint);
  return fits;
}
