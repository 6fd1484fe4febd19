import type { Demand } from "../../../index/asks/demand.js";
import type { QueueEntry } from "../../../index/entries.js";
import { preemptsNewerAt } from "../../../index/preemption/preemptor-rules.js";
import { queuesUp } from "../../../index/queues/find-up.js";
import { couldCover, covers, findGuarantor } from "../../../ledger/entitlement/guarantees.js";
import { budgetRefilledAt } from "../../../ledger/entitlement/lost-work-budget.js";
import type { View } from "../../../ledger/view.js";
import { consolidationRules } from "./consolidation.js";
import { withNewerJobs } from "./newer-jobs.js";
import type { VictimRules } from "./victim-rules.js";
import { victimRulesFor } from "./victim-rules.js";

/** One search: its rules, and the queue that its victims must bring within its guarantee. */
export type Attempt = readonly [rules: VictimRules, exceededGuarantor: QueueEntry | null];

/**
 * The searches that a demand is entitled to, the least disruptive first. After plain reclaim, it
 * may evict in its own leaf to get within a guarantee: with 8 GPUs guaranteed and 4 used at low
 * priority, a job of 8 evicts those 4 and reclaims 4 more. Each of these is then tried with moves,
 * and at last with the newer jobs of its leaf, while the budget of lost work lasts.
 */
export function listAttempts(view: View, demand: Demand): Attempt[] {
  const { app, total } = demand;
  const guarantor = findGuarantor(demand);
  const plain = victimRulesFor(view, demand, guarantor);
  const owners = (app.queue.settings.preemptsWithinQueue ? queuesUp(app.queue) : []).filter(
    (queue) => couldCover(queue, total),
  );
  const inLeaf = (queues: readonly QueueEntry[]): Attempt[] =>
    queues.flatMap((queue) => attempt(victimRulesFor(view, demand, queue), queue));
  const byPriority = inLeaf(owners.filter((queue) => !covers(queue, total)));
  if (budgetRefilledAt(app.queue) > view.now) return [...attempt(plain, null), ...byPriority];
  const withMoves = (attempts: readonly Attempt[]): Attempt[] =>
    attempts.flatMap(([rules, queue]) =>
      attempt(consolidationRules(view, demand, rules, true), queue),
    );
  const isOld = view.now >= preemptsNewerAt(demand);
  const byAge = inLeaf(isOld ? owners : []).map(
    ([rules, queue]): Attempt => [withNewerJobs(rules, demand, view.now), queue],
  );
  return [
    ...attempt(plain, null),
    ...byPriority,
    ...attempt(consolidationRules(view, demand, plain, guarantor !== undefined), null),
    ...withMoves(byPriority),
    ...byAge,
    ...withMoves(byAge),
  ];
}

function attempt(rules: VictimRules | undefined, queue: QueueEntry | null): Attempt[] {
  return rules === undefined ? [] : [[rules, queue]];
}
