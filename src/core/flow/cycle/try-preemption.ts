import type { Demand } from "../../index/asks/demand.js";
import { hasAlternatives } from "../../index/asks/tree/subgang-demand.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { DuePreemptors } from "../../index/preemption/due-preemptors.js";
import { usesGangPreemption } from "../../index/preemption/preemptor-rules.js";
import { findStopped, findUp } from "../../index/queues/find-up.js";
import { isBelowFairShare, mayReclaimFairShare } from "../../ledger/entitlement/fair-share.js";
import { findGuarantor, isBelowGuarantee } from "../../ledger/entitlement/guarantees.js";
import { couldEvict } from "../../ledger/entitlement/priority.js";
import type { Divisions } from "../../ledger/entitlement/siblings.js";
import type { SharedSearches, View } from "../../ledger/view.js";
import type { Eviction, NoVictims } from "../preemption/eviction.js";
import { findPreemptingDemand } from "../preemption/preempting-demand.js";
import { planRequiredNodeEviction, strategyFor } from "../preemption/strategy.js";
import { maxEarlyPreemptors } from "../preemption/units/tuning.js";
import type { Nomination } from "../preemption/units/victim-search.js";
import type { FailedAttempt } from "../preemption/yunikorn/plan-preemption.js";
import type { Decision } from "./decision.js";
import { isAtNodes, isFailure } from "./failure.js";
import { tryAsk } from "./try-ask.js";

/**
 * The next preemption. Asks without victims retry later. Source: C-35, C-37, C-154.
 *
 * @param next  a demand that is about to start; only preemptors that could evict it are tried
 */
export function tryPreemption(
  view: View,
  partition: PartitionEntry,
  next?: Demand,
): Decision | undefined {
  const { preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  if (!preemptionQueue.hasDue(view.now)) return undefined;
  if (view.duePreemptors?.partition !== partition)
    view.duePreemptors = new DuePreemptors(partition, view.now);
  const failed: MemberEntry[] = [];
  let retriesUnprompted = false;
  const shared: SharedSearches = {
    divisions: new Map(),
    reclaimable: new Map(),
    failures: new Map(),
    subgangs: new Map(),
  };
  const due = view.duePreemptors.inOrder();
  for (const ask of next === undefined ? due : threatsTo(next, due)) {
    view.shared = hasCapacitySetAside(ask) ? undefined : shared;
    const eviction = mayHaveRule(ask, shared.divisions)
      ? findVictims(view, ask, "forSet")
      : "guarantee";
    view.shared = undefined;
    if (typeof eviction === "string") {
      failed.push(ask);
      retriesUnprompted ||= eviction === "later";
    } else if ("units" in eviction && !retriesUnprompted && failed.every(changesNothing)) {
      return { kind: "nominate", nomination: eviction, failed };
    } else if (failed.length === 0 && !("units" in eviction)) return { kind: "preempt", eviction };
    else break;
  }
  return failed.length === 0
    ? undefined
    : { kind: "postponeSearch", asks: failed, retriesUnprompted };
}

/** The round of retries that is due, if any. Source: C-154. */
export function tryRound(view: View, partition: PartitionEntry): Decision | undefined {
  const { preemptionQueue } = partition;
  preemptionQueue.recordChange(view.now);
  if (preemptionQueue.roundAt > view.now) return undefined;
  const divisions: Divisions = new Map();
  const asks = preemptionQueue.listRound(view.now, (ask) => mayHaveRule(ask, divisions));
  return { kind: "retrySearches", partition, asks };
}

/** False if `listAttempts` would be empty, which is much cheaper to see for many asks at once. */
function mayHaveRule(ask: MemberEntry, divisions: Divisions): boolean {
  const { app, shape } = ask;
  if (shape.requiredNode !== null || !usesGangPreemption(app)) return true;
  if (app.partition.consolidatesAlways || app.queue.settings.preemptsWithinQueue) return true;
  if (hasCapacitySetAside(ask)) return true;
  if (!app.gangState?.tree && !mayLeafReclaim(app.queue, divisions)) return false;
  const demand = findPreemptingDemand(ask);
  if (demand === undefined) return false;
  return (
    hasAlternatives(demand) ||
    findGuarantor(demand) !== undefined ||
    mayReclaimFairShare(demand, divisions)
  );
}

/** Most of a backlog is in queues that have more than their share, whatever the demand. */
function mayLeafReclaim(leaf: QueueEntry, divisions: Divisions): boolean {
  const mayClaim = (queue: QueueEntry): boolean =>
    isBelowGuarantee(queue) || isBelowFairShare(queue, divisions);
  return findUp(leaf, mayClaim) !== undefined;
}

/** Whether postponing its search frees no node, so that the victims found after it still hold. */
function changesNothing({ app, claim }: MemberEntry): boolean {
  return app.nominatedCount === 0 && claim === null;
}

/** That counts as usage until the search lifts it. */
function hasCapacitySetAside({ app }: MemberEntry): boolean {
  return app.nominatedCount > 0 || app.held !== null;
}

function* threatsTo(next: Demand, due: Iterable<MemberEntry>): Generator<MemberEntry> {
  let read = 0;
  for (const ask of due) {
    if (++read > maxEarlyPreemptors) return;
    const demand = ask.app === next.app ? undefined : findPreemptingDemand(ask);
    if (demand !== undefined && couldEvict(demand, next)) yield ask;
  }
}

/** The victims for an ask, or the reason why there are none. */
export function findVictims(
  view: View,
  ask: MemberEntry,
  scope: "forAsk" | "forSet" = "forAsk",
): Eviction | Nomination | NoVictims {
  if (findStopped(ask.app.queue) !== undefined) return "stopped";
  if (ask.shape.requiredNode !== null) return planRequiredNodeEviction(view, ask);
  return strategyFor(ask.app)[scope](view, ask, findShortfall);
}

function findShortfall(view: View, ask: MemberEntry): FailedAttempt | undefined {
  const failure = tryAsk(view, ask);
  if (!isFailure(failure)) return undefined;
  if (isAtNodes(failure)) return { nodesTried: true };
  return failure.at === "quota" && typeof failure.resource === "number"
    ? { nodesTried: false }
    : undefined;
}
