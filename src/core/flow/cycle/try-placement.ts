import { must } from "../../base/fail.js";
import type { Demand } from "../../index/asks/demand.js";
import { demandOf, eligibilityOf } from "../../index/asks/eligibility.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { gangsUnderRepair } from "../../index/reservations/holder-candidates.js";
import { comparePriority } from "../../ledger/entitlement/priority.js";
import type { View } from "../../ledger/view.js";
import { isRepair } from "../reservation/precedence.js";
import { BackfillChoice } from "./backfill-choice.js";
import { type Decision, placedBy } from "./decision.js";
import { GateWalk } from "./gate/gate-walk.js";
import { ownersFirst } from "./owners-first.js";
import { reviewSharedFailures } from "./share-failure.js";
import { tryApplication } from "./try-application.js";
import { tryAskClass } from "./try-ask-class.js";
import { SubgangFailures } from "./try-subgang.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next ask or gang that fits in free capacity. One that does not fit waits with its equivalence
 * class, and is not tried until what blocked it has changed. Source: C-16, C-17, C-41, L-03.
 */
export function tryPlacement(view: View, partition: PartitionEntry): Decision | undefined {
  reviewSharedFailures(view, partition);
  const first = walkQueues(partition.root, "placement", (leaf) => tryLeaf(view, partition, leaf));
  const demand =
    first !== undefined && partition.gangs.degraded.size > 0 ? placedBy(first) : undefined;
  const next = (demand && tryRepairs(view, partition, demand)) ?? first;
  return next && partition.choices.backfill && partition.guaranteedQueues.size > 0
    ? ownersFirst(view, partition, next)
    : next;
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
