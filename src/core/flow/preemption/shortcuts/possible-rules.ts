// Cheap tests that tell when a search for preemption victims is bound to fail, so that a large
// backlog need not search the cluster. They only save work: in doubt, each answers that the search
// may succeed.
//
// A demand may preempt by these rules:
// - It reclaims from other queues if it is within a guarantee, or if its queue is below its fair
//   share.
// - It evicts lower priorities, or newer jobs, in its own leaf queue (`preemption.withinqueue`).
// - It moves running work to other nodes, to gather scattered free capacity (consolidation).
//
// For example, 5,000 jobs wait in a leaf that uses more than its guarantee and its fair share, and
// the other rules are off. `mayLeafHaveRule` dismisses them all with one test.

import type { Demand } from "../../../index/asks/demand.js";
import { hasAlternatives } from "../../../index/asks/tree/subgang-demand.js";
import { variantsOf } from "../../../index/asks/variants.js";
import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../../index/entries.js";
import { slotsOn } from "../../../index/nodes/node-pool.js";
import { usesGangPreemption } from "../../../index/preemption/preemptor-rules.js";
import { findUp } from "../../../index/queues/find-up.js";
import { isBelowFairShare, mayReclaimFairShare } from "../../../ledger/entitlement/fair-share.js";
import { findGuarantor, isBelowGuarantee } from "../../../ledger/entitlement/guarantees.js";
import { budgetRefilledAt } from "../../../ledger/entitlement/lost-work-budget.js";
import type { Divisions } from "../../../ledger/entitlement/siblings.js";
import { mayBeReclaimed } from "../../../ledger/evictions.js";
import { releaseForecastOf } from "../../../ledger/release-forecast.js";
import type { View } from "../../../ledger/view.js";
import { findPreemptingDemand } from "../preempting-demand.js";
import { fitsInSum } from "../units/consolidation.js";
import { victimsIn } from "../units/list-victims.js";
import { lowestPriorityOf, victimRulesFor } from "../units/victim-rules.js";
import { leafKeyOf } from "./equal-leaves.js";

/**
 * Whether some preemption rule may apply to an ask. False only if none does, which is much cheaper
 * to see here than by building the rules (`listAttempts`).
 */
export function mayHaveRule(ask: MemberEntry, divisions: Divisions): boolean {
  const { app, shape } = ask;
  // This file knows only the rules of gang preemption. Two kinds of ask follow other rules, and so
  // cannot be ruled out: one that requires a node, and one under YuniKorn's preemption algorithm.
  if (shape.requiredNode !== null || !usesGangPreemption(app)) return true;
  if (app.queue.settings.preemptsWithinQueue || mayPreemptAboveShare(ask)) return true;
  // Only reclaiming is left. The cached test of the whole leaf is not valid for a tree, which may
  // need only some of its task groups.
  if (!app.gangState?.tree && !mayLeafReclaim(app.queue, divisions)) return false;
  const demand = findPreemptingDemand(ask);
  if (demand === undefined) return false;
  // A gang that needs either group a or group b has alternatives. The demand covers only one
  // choice, and the other may fit the queue's unused share where this one does not.
  if (hasAlternatives(demand)) return true;
  return variantsOf(demand).some(
    (each) => findGuarantor(each) !== undefined || mayReclaimFairShare(each, divisions),
  );
}

/**
 * Whether some preemption rule may apply to the jobs of a leaf. False does not cover jobs with a
 * required node, a tree of task groups or capacity set aside, which the caller must test one by
 * one.
 */
export function mayLeafHaveRule(
  partition: PartitionEntry,
  leaf: QueueEntry,
  divisions: Divisions,
): boolean {
  if (!usesGangPreemption(partition) || partition.consolidatesAlways) return true;
  return leaf.settings.preemptsWithinQueue === true || mayLeafReclaim(leaf, divisions);
}

/**
 * Whether a search for an ask is bound to fail although a rule may apply: there is no victim for
 * its fair share or its priority, and the releases in progress free too little. The answer does not
 * depend on the ask's node filter, so it holds for equal asks with other filters too.
 */
export function hasNothingToTake(view: View, ask: MemberEntry, divisions: Divisions): boolean {
  const demand = findPreemptingDemand(ask);
  // `findsNothing` does not cover these two cases.
  if (demand === undefined || mayPreemptAboveShare(ask)) return false;
  return variantsOf(demand).every((each) => findsNothing(view, each, divisions));
}

function findsNothing(view: View, demand: Demand, divisions: Divisions): boolean {
  const { partition, queue } = demand.app;
  // The tests below know only about fair shares and priorities.
  if (findGuarantor(demand) !== undefined) return false;
  // With the budget of lost work used up, the search must run all the same, because only a failed
  // search arms the timer that retries once it is refilled.
  if (budgetRefilledAt(queue) > view.now) return false;
  if (queue.settings.preemptsWithinQueue && mayGainInLeaf(view, demand, divisions)) return false;
  if (reachesOtherLeaf(view, demand, divisions)) return false;
  // There is no victim, but a search also succeeds if the releases in progress free enough.
  return partition.ends.releasing.size === 0 || lacksSlotsAfterReleases(view, demand);
}

/**
 * Whether its fair share lets a demand take victims from another leaf. Finding out reads all
 * sibling queues, so equal demands of equal leaves share the answer.
 */
function reachesOtherLeaf(view: View, demand: Demand, divisions: Divisions): boolean {
  const key = `${leafKeyOf(demand, view.now)} ${lowestPriorityOf(demand)} ${demand.key}`;
  const known = view.shortcuts.sharedSearches ? divisions.reachesOtherLeaf.get(key) : undefined;
  if (known !== undefined) return known;
  const leaves = victimRulesFor(view, demand, undefined, divisions)?.leaves;
  const answer = leaves !== undefined && leaves.size > Number(leaves.has(demand.app.queue));
  divisions.reachesOtherLeaf.set(key, answer);
  return answer;
}

/**
 * Whether `preemption.withinqueue` may help a demand: its leaf may have a victim for it, or
 * releases in progress may bring it within a guarantee.
 */
function mayGainInLeaf({ now }: View, demand: Demand, { lowestPriorities }: Divisions): boolean {
  const { partition, queue } = demand.app;
  // The comparison of priorities below proves nothing in two cases: the leaf also evicts newer
  // jobs, or the gang could start with other task groups.
  if (queue.settings.preemptsNewer || hasAlternatives(demand)) return true;
  if (partition.ends.releasing.size > 0 && findUp(queue, (each) => each.guaranteed !== null))
    return true;
  const lowest = lowestPriorities.getOrInsertComputed(queue, () =>
    victimsIn(partition, queue, now).victims.reduce(
      (least, { member }) =>
        mayBeReclaimed(member) ? Math.min(least, member.shape.priority) : least,
      Number.POSITIVE_INFINITY,
    ),
  );
  // A victim needs a lower priority than every ask of the demand. An equal one is enough for a
  // surplus member.
  const hasSurplusMembers = queue.surplusGangs.size > 0;
  return lowest < lowestPriorityOf(demand) + (hasSurplusMembers ? 1 : 0);
}

/**
 * Whether counting shows that a demand will not fit once the awaited releases are complete. For
 * example, 5 members must fit, and the releases add 2 slots. The demand then lacks slots unless 3
 * are free already.
 */
function lacksSlotsAfterReleases(view: View, demand: Demand): boolean {
  const { partition } = demand.app;
  const { nodes } = releaseForecastOf(partition, view.now);
  return demand.bounds.some(({ size, count }) => {
    let missing = count;
    // `firstFit` serves as a loop over the nodes that fit.
    nodes.firstFit(size, (node) => {
      missing -= slotsOn(node, size) - slotsOn(node.original, size);
      return missing <= 0;
    });
    return missing > 0 && !partition.nodeIndex.holds(size, missing);
  });
}

/**
 * Whether an ask may preempt in other queues even if its own seems to use more than its share.
 */
function mayPreemptAboveShare(ask: MemberEntry): boolean {
  const { app } = ask;
  if (hasCapacitySetAside(app)) return true;
  // Consolidation needs no share.
  const demand = app.partition.consolidatesAlways ? findPreemptingDemand(ask) : undefined;
  return demand !== undefined && (hasAlternatives(demand) || fitsInSum(demand));
}

function mayLeafReclaim(leaf: QueueEntry, divisions: Divisions): boolean {
  const mayClaim = (queue: QueueEntry): boolean =>
    isBelowGuarantee(queue) || isBelowFairShare(queue, divisions);
  return divisions.mayReclaim.getOrInsertComputed(leaf, () => findUp(leaf, mayClaim) !== undefined);
}

/**
 * Whether capacity is kept for an application: nodes nominated after a preemption, or places held
 * for expected members. It counts as usage of the queue, but a search for that application
 * discounts it.
 */
export function hasCapacitySetAside({ nominatedCount, heldPlaces }: ApplicationEntry): boolean {
  return nominatedCount > 0 || heldPlaces !== null;
}
