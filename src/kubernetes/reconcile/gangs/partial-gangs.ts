import { ascending, inOrder } from "../../../core/base/order.js";
import { isFailure } from "../../../core/flow/cycle/failure.js";
import { tryDemand } from "../../../core/flow/cycle/try-demand.js";
import { blockingReservations } from "../../../core/flow/reservation/backfill.js";
import { type Demand, demandOfAsk } from "../../../core/index/asks/demand.js";
import { findGangDemand } from "../../../core/index/asks/eligibility.js";
import type { PartitionEntry, QueueEntry } from "../../../core/index/entries.js";
import { findGuaranteeShortage } from "../../../core/ledger/never-preempt.js";
import { findShortScopes } from "../../../core/ledger/shortages.js";
import { type Transaction, tentatively } from "../../../core/ledger/transaction.js";
import type { View } from "../../../core/ledger/view.js";
import { ungrouped } from "./core-group.js";

/** How many members of a gang's task groups fit on the nodes. A driver is in no task group. */
export type Fit = "none" | "some" | "all";

/**
 * Finds the pending gangs that the start gate `quota` would have started in part: they fit their
 * quotas, and a member fits a node. Capacity counts for one gang only, and each leaf has at most
 * one such gang. Leaves the view unchanged.
 *
 * @param ids  the applications to consider
 * @param admitted  those found earlier: they go first, and remain while they fit their quotas
 */
export function findPartialGangs(
  view: View,
  partition: PartitionEntry,
  ids: readonly string[],
  admitted: ReadonlyMap<string, unknown>,
): ReadonlyMap<string, Fit> {
  const isAdmitted = ({ app }: Demand): boolean => admitted.has(app.submission.id);
  const demands = ids
    .flatMap((id) => findWaitingDemand(partition, id) ?? [])
    .sort(
      inOrder(
        ascending((demand) => Number(!isAdmitted(demand))),
        ascending(({ priority }) => -priority),
        ascending(({ createdAt }) => createdAt),
        ascending(({ app }) => app.submission.sequence),
      ),
    );
  return tentatively(partition, (transaction) => {
    const found = new Map<string, Fit>();
    const leaves = new Set<QueueEntry>();
    for (const demand of demands) {
      const { queue, submission } = demand.app;
      if (leaves.has(queue) || !fitsQuotas(demand)) continue;
      const fit = allocateMembers(view, demand, transaction);
      if (fit === "none" && !isAdmitted(demand)) continue;
      found.set(submission.id, fit);
      leaves.add(queue);
    }
    return found;
  });
}

/** The core times a gang with an allocated placeholder itself, and a preemptor starts soon. */
function findWaitingDemand({ applications }: PartitionEntry, id: string): Demand | undefined {
  const app = applications.get(id);
  if (app === undefined || app.realCount + app.placeholderCount + app.nominatedCount > 0)
    return undefined;
  return findGangDemand(app);
}

function fitsQuotas(demand: Demand): boolean {
  const { slotScopes, scopes } = findShortScopes(demand);
  return slotScopes.length + scopes.length === 0 && !findGuaranteeShortage(demand.app, demand.asks);
}

function allocateMembers(view: View, demand: Demand, transaction: Transaction): Fit {
  // Those of the gang, because its own reservation would block a single member.
  const blocking = blockingReservations(view, demand);
  const failed = new Set<string>();
  let hasPlaced = false;
  for (const ask of demand.asks) {
    const kind = `${ask.size.key} ${ask.shape.taskGroupName}`;
    if (ask.shape.taskGroupName === ungrouped || failed.has(kind)) continue;
    const outcome = tryDemand(view, demandOfAsk(ask), blocking);
    if (isFailure(outcome) || outcome.kind !== "place") failed.add(kind);
    else {
      transaction.allocate(ask, outcome.placement.node);
      hasPlaced = true;
    }
  }
  if (!hasPlaced) return "none";
  return failed.size === 0 ? "all" : "some";
}
