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
 * The next preemption. Asks without victims retry later.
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
      view.searchAgainAt = searchAgainAt;
      if (failed.length > 0) break;
      return "units" in eviction
        ? { kind: "nominate", nomination: eviction }
        : { kind: "preempt", eviction };
    }
    failed.push(ask);
    retriesUnprompted ||= eviction === "later";
    view.attemptsLeft -= costOfRecordedFailure;
    // A failure that matters to later searches is recorded first, whatever the budget.
    const makesOthersDue = retriesUnprompted && preemptionQueue.changedAt < view.now;
    if (makesOthersDue || mayFreeNode(ask)) break;
    if (next === undefined && isOutOfBudget(view, partition)) break;
  }
  return failed.length === 0
    ? undefined
    : { kind: "postponeSearch", asks: failed, retriesUnprompted };
}

/** Yields the due preemptors of other jobs that could evict `next`. It reads only the first few. */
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
