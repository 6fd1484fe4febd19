import { must } from "../../base/fail.js";
import type { Demand } from "../../index/asks/demand.js";
import { demandOf, eligibilityOf } from "../../index/asks/eligibility.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { findUp } from "../../index/queues/find-up.js";
import { gangsUnderRepair } from "../../index/reservations/holder-candidates.js";
import { hasUnusedGuarantee } from "../../ledger/entitlement/guarantees.js";
import { comparePriority } from "../../ledger/entitlement/priority.js";
import type { View } from "../../ledger/view.js";
import { isRepair } from "../reservation/precedence.js";
import { BackfillChoice } from "./backfill-choice.js";
import { type Decision, placedBy } from "./decision.js";
import { GateWalk } from "./gate/gate-walk.js";
import { ownersFirst } from "./owners-first.js";
import { WokenClasses } from "./shortcuts/share-failure.js";
import { SubgangFailures } from "./shortcuts/subgang-failures.js";
import { tryApplication } from "./try-application.js";
import { tryAskClass } from "./try-ask-class.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next ask or gang that fits in free capacity. One that does not fit waits with its equivalence
 * class, and is not tried until what blocked it has changed. Source: C-16, C-17, C-41, L-03.
 */
export function tryPlacement(view: View, partition: PartitionEntry): Decision | undefined {
  const { equalDemands, gangs, choices, guaranteedQueues } = partition;
  const woken = equalDemands.woken.size > 0 ? new WokenClasses(view, partition) : undefined;
  const first = tryInOrder(view, partition, woken);
  const demand = first !== undefined && gangs.degraded.size > 0 ? placedBy(first) : undefined;
  const prefersOwners = first !== undefined && choices.backfill && guaranteedQueues.size > 0;
  if (demand !== undefined) woken?.requeueWhere(() => true);
  if (prefersOwners) woken?.requeueWhere((leaf) => findUp(leaf, hasUnusedGuarantee) !== undefined);
  woken?.close();
  const next = (demand && tryRepairs(view, partition, demand)) ?? first;
  return next && prefersOwners ? ownersFirst(view, partition, next) : next;
}

/** The first placement in the order of the queues. */
function tryInOrder(
  view: View,
  partition: PartitionEntry,
  woken: WokenClasses | undefined,
): Decision | undefined {
  const { root } = partition;
  // The leaves after this one have not got their classes back, so the walk must not pass it.
  const last = woken?.requeueFirstLeaf();
  const found = walkQueues(
    root,
    "placement",
    (leaf) => tryLeaf(view, partition, leaf) ?? (leaf === last ? "requeue-rest" : undefined),
  );
  if (found !== "requeue-rest") return found;
  woken?.requeueWhere(() => true);
  return walkQueues(root, "placement", (leaf) => tryLeaf(view, partition, leaf));
}

/** Replacements come before other work of equal or lower priority, in any queue. Source: B-05. */
function tryRepairs(view: View, partition: PartitionEntry, next: Demand): Decision | undefined {
  const subgangs = new SubgangFailures();
  for (const app of gangsUnderRepair(partition)) {
    if (app === next.app && isRepair(next)) break;
    const tried = new Set<MemberEntry>();
    for (const askSet of [...app.askSets.values()].sort(app.queue.order)) {
      const eligibility = eligibilityOf(askSet);
      if (
        (eligibility !== "gang" && eligibility !== "placement") ||
        askSet.askClass?.waitEntries.length !== 0
      )
        continue;
      const demand = demandOf(askSet);
      if (!isRepair(demand) || comparePriority(demand, next) < 0) continue;
      if (tried.has(demand.first)) continue;
      tried.add(demand.first);
      const outcome = subgangs.tryStart(view, demand);
      if ("kind" in outcome) return outcome;
    }
  }
  return undefined;
}

/** Gangs behind a start gate take their turn among all other asks. */
function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const { askClasses } = leaf.placement;
  const gate = leaf.gate.isOpen ? new GateWalk(view, partition, leaf) : undefined;
  const isBackfilling = partition.choices.backfill && partition.reservations.all.length > 0;
  const subgangs = new SubgangFailures();
  const choice = isBackfilling ? new BackfillChoice(view, leaf, subgangs) : undefined;
  let decision: Decision | undefined;
  for (
    let askClass = askClasses.first;
    askClass !== undefined && decision === undefined;
    askClass = askClasses.first
  ) {
    const askSet = must(askClass.askSets.first, "an ask class that is listed has an ask");
    if (choice?.isSettledBefore(askSet)) break;
    decision = gate?.tryBefore(askSet);
    if (decision !== undefined) break;
    if (leaf.settings.backoff > 0 && eligibilityOf(askSet) !== "gang")
      decision = tryApplication(view, partition, askClass);
    else if (choice !== undefined) choice.consider(askClass, askSet);
    else decision = tryAskClass(view, askClass, askSet, subgangs)?.decision;
  }
  const chosen = choice?.finish();
  return decision ?? chosen ?? gate?.tryBefore(undefined);
}
