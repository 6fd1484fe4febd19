import type { Demand } from "../../index/asks/demand.js";
import { variantsOf } from "../../index/asks/variants.js";
import type { MemberEntry, PartitionEntry } from "../../index/entries.js";
import { DuePreemptors } from "../../index/preemption/due-preemptors.js";
import { findStopped } from "../../index/queues/find-up.js";
import { couldEvict } from "../../ledger/entitlement/priority.js";
import { Divisions } from "../../ledger/entitlement/siblings.js";
import type { SharedSearches, View } from "../../ledger/view.js";
import type { Eviction, NoVictims } from "../preemption/eviction.js";
import { findPreemptingDemand } from "../preemption/preempting-demand.js";
import { hasCapacitySetAside, mayHaveRule } from "../preemption/shortcuts/possible-rules.js";
import { mayFreeNode } from "../preemption/start-preemption.js";
import { planRequiredNodeEviction, strategyFor } from "../preemption/strategy.js";
import { maxEarlyPreemptors } from "../preemption/units/tuning.js";
import type { Nomination } from "../preemption/units/victim-search.js";
import type { FailedAttempt } from "../preemption/yunikorn/plan-preemption.js";
import type { Decision } from "./decision.js";
import { isAtNodes, isFailure } from "./failure.js";
import { tryAsk } from "./try-ask.js";
import { costOfRecordedFailure, isOutOfBudget } from "./work-budget.js";

/**
 * Lets the due preemptors search in order, until one finds victims. Failed searches are recorded
 * together, in one `postponeSearch`.
 *
 * @param next  a demand that is about to start; only preemptors that could evict it are tried
 */
export function tryPreemption(
  view: View,
  partition: PartitionEntry,
  next?: Demand,
): Decision | undefined {
  const { preemptionQueue } = partition;
  const { shortcuts } = view;
  preemptionQueue.recordChange(view.now);
  if (!preemptionQueue.hasDue(view.now)) return undefined;
  partition.duePreemptors ??= new DuePreemptors(partition);
  const failed: MemberEntry[] = [];
  let retriesUnprompted = false;
  const shared: SharedSearches = {
    divisions: new Divisions(),
    reclaimable: new Map(),
    failures: new Map(),
    subgangs: new Map(),
  };
  const due = partition.duePreemptors.inOrder(view.now);
  for (const ask of next === undefined ? due : threatsTo(next, due)) {
    const { searchAgainAt } = view;
    view.shared = shortcuts.sharedSearches && !hasCapacitySetAside(ask.app) ? shared : undefined;
    const eviction =
      !shortcuts.possibleRules || mayHaveRule(ask, shared.divisions)
        ? findVictims(view, ask, "forSet")
        : "guarantee";
    view.shared = undefined;
    if (typeof eviction !== "string") {
      // Only failed searches set the time of a retry, so undo what this one has set.
      view.searchAgainAt = searchAgainAt;
      // Record the earlier failures first, or each further preemption would repeat their searches.
      // This ask stays due, and searches again afterwards.
      if (failed.length > 0) break;
      return "units" in eviction
        ? { kind: "nominate", nomination: eviction }
        : { kind: "preempt", eviction };
    }
    failed.push(ask);
    retriesUnprompted ||= eviction === "later";
    view.attemptsLeft -= costOfRecordedFailure;
    // Stop and record now, whatever the budget, if that may free a node, or if an unprompted retry
    // makes earlier failures due again, which may go before the rest.
    const makesOthersDue = retriesUnprompted && preemptionQueue.changedAt < view.now;
    if (makesOthersDue || mayFreeNode(ask)) break;
    // Before a start, the budget does not apply; `maxEarlyPreemptors` bounds the searches.
    if (next === undefined && isOutOfBudget(view, partition)) break;
  }
  return failed.length === 0
    ? undefined
    : { kind: "postponeSearch", asks: failed, retriesUnprompted };
}

/** Yields the due preemptors of other jobs that could evict `next`. */
function* threatsTo(next: Demand, due: Iterable<MemberEntry>): Generator<MemberEntry> {
  let read = 0;
  for (const ask of due) {
    if (++read > maxEarlyPreemptors) return;
    const demand = ask.app === next.app ? undefined : findPreemptingDemand(ask);
    if (demand !== undefined && variantsOf(demand).some((each) => couldEvict(each, next)))
      yield ask;
  }
}

/** The victims for an ask, or the reason why there are none. */
export function findVictims(
  view: View,
  ask: MemberEntry,
  scope: "forAsk" | "forSet" = "forAsk",
): Eviction | Nomination | NoVictims {
  // A stopped queue starts nothing, so its victims would be evicted in vain.
  if (findStopped(ask.app.queue) !== undefined) return "stopped";
  if (ask.shape.requiredNode !== null) return planRequiredNodeEviction(view, ask);
  return strategyFor(ask.app)[scope](view, ask, findShortfall);
}

/**
 * Tells how an ask fails without preemption. Undefined if it does not fail, or if it lacks neither
 * a node nor headroom: it may wait for an application slot, for example.
 */
function findShortfall(view: View, ask: MemberEntry): FailedAttempt | undefined {
  const failure = tryAsk(view, ask);
  if (!isFailure(failure)) return undefined;
  if (isAtNodes(failure)) return { nodesTried: true };
  return failure.at === "quota" && typeof failure.resource === "number"
    ? { nodesTried: false }
    : undefined;
}
