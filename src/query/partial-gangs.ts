// The core starts a gang whole or not at all, so it never times out one that fits only in part.
// YuniKorn would have allocated some of its placeholders, and started the timeout. A shim that
// follows YuniKorn finds such gangs here, and runs the timeout itself.

import { ascending, inOrder } from "../core/base/order.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { isFailure } from "../core/flow/cycle/failure.js";
import { tryDemand } from "../core/flow/cycle/try-demand.js";
import { blockingReservations } from "../core/flow/reservation/backfill.js";
import { type Demand, demandOfAsk } from "../core/index/asks/demand.js";
import { findGangDemand } from "../core/index/asks/eligibility.js";
import type { PartitionEntry, QueueEntry } from "../core/index/entries.js";
import { findGuaranteeShortage } from "../core/ledger/never-preempt.js";
import { findShortScopes } from "../core/ledger/shortages.js";
import { type Transaction, tentatively } from "../core/ledger/transaction.js";
import type { View } from "../core/ledger/view.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";

/** How many of the tried members of a gang fit on the nodes. */
export type Fit = "none" | "some" | "all";

/** The gangs that `findPartialGangs` considers. */
export interface GangCandidates {
  /** The IDs of their applications, in the first partition. */
  readonly ids: readonly string[];
  /** By ID, those found earlier: they go first, and remain while they fit their quotas. */
  readonly admitted: ReadonlyMap<string, unknown>;
  /** The task group whose members are not tried on the nodes, such as that of a driver. */
  readonly ignoredGroup: string;
}

/**
 * Finds the pending gangs that the start gate `quota` would have started in part: they fit their
 * quotas, and a member fits a node. Capacity counts for one gang only, and each leaf has at most
 * one such gang.
 *
 * @param host  the same callbacks as for `advance`
 * @returns by application ID, how much of each such gang fits
 */
export function findPartialGangs(
  state: SchedulerState,
  candidates: GangCandidates,
  host: HostCallbacks,
): ReadonlyMap<string, Fit> {
  return lookInto(state, host, (view) => findInView(view, candidates));
}

function findInView(view: View, { ids, admitted, ignoredGroup }: GangCandidates): Map<string, Fit> {
  const [partition] = view.partitions;
  if (partition === undefined) return new Map();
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
      const fit = allocateMembers(view, demand, ignoredGroup, transaction);
      if (fit === "none" && !isAdmitted(demand)) continue;
      found.set(submission.id, fit);
      leaves.add(queue);
    }
    return found;
  });
}

/**
 * Finds the demand of a gang that has no allocation and has not preempted. The core itself times
 * out a gang with an allocated placeholder, and a preemptor starts soon.
 */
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

function allocateMembers(
  view: View,
  demand: Demand,
  ignoredGroup: string,
  transaction: Transaction,
): Fit {
  // Take the reservations that block the whole gang, because the gang's own reservation would block
  // a single member.
  const blocking = blockingReservations(view, demand);
  const failed = new Set<string>();
  let hasPlaced = false;
  for (const ask of demand.asks) {
    const kind = `${ask.size.key} ${ask.shape.taskGroupName}`;
    if (ask.shape.taskGroupName === ignoredGroup || failed.has(kind)) continue;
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
