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

/** False if `listAttempts` would be empty, which is much cheaper to see for many asks at once. */
export function mayHaveRule(ask: MemberEntry, divisions: Divisions): boolean {
  const { app, shape } = ask;
  if (shape.requiredNode !== null || !usesGangPreemption(app)) return true;
  if (app.queue.settings.preemptsWithinQueue || mayHaveOtherRule(ask)) return true;
  if (!app.gangState?.tree && !mayLeafReclaim(app.queue, divisions)) return false;
  const demand = findPreemptingDemand(ask);
  if (demand === undefined) return false;
  return (
    hasAlternatives(demand) ||
    variantsOf(demand).some(
      (each) => findGuarantor(each) !== undefined || mayReclaimFairShare(each, divisions),
    )
  );
}

/**
 * False if no preemption rule can apply to the jobs of a leaf. Jobs with a required node, a group
 * tree or capacity set aside are not covered.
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
 * Whether an ask can only claim a fair share or outrank work of its leaf, nothing has to give way,
 * and the releases in progress are too few for it. Its node filter makes no difference to that.
 */
export function hasNothingToTake(view: View, ask: MemberEntry, divisions: Divisions): boolean {
  const demand = findPreemptingDemand(ask);
  if (demand === undefined || mayHaveOtherRule(ask)) return false;
  return variantsOf(demand).every((each) => findsNothing(view, each, divisions));
}

function findsNothing(view: View, demand: Demand, divisions: Divisions): boolean {
  const { partition, queue } = demand.app;
  if (findGuarantor(demand) !== undefined) return false;
  // Only a failed search arms the timer for the budget.
  if (budgetRefilledAt(queue) > view.now) return false;
  if (queue.settings.preemptsWithinQueue && mayGainInLeaf(view, demand, divisions)) return false;
  if (reachesOtherLeaf(view, demand, divisions)) return false;
  return partition.ends.releasing.size === 0 || lacksSlotsAfterReleases(view, demand);
}

/** Whether a fair share lets a demand take from another leaf. To find out reads all siblings. */
function reachesOtherLeaf(view: View, demand: Demand, divisions: Divisions): boolean {
  const key = `${leafKeyOf(demand, view.now)} ${lowestPriorityOf(demand)} ${demand.key}`;
  const known = view.shortcuts.sharedSearches ? divisions.reachesOtherLeaf.get(key) : undefined;
  if (known !== undefined) return known;
  const leaves = victimRulesFor(view, demand, undefined, divisions)?.leaves;
  const answer = leaves !== undefined && leaves.size > Number(leaves.has(demand.app.queue));
  divisions.reachesOtherLeaf.set(key, answer);
  return answer;
}

/** False if `preemption.withinqueue` gives a demand neither a victim nor a guarantee. */
function mayGainInLeaf({ now }: View, demand: Demand, { lowestPriorities }: Divisions): boolean {
  const { partition, queue } = demand.app;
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
  return lowest < lowestPriorityOf(demand) + Number(queue.surplusGangs.size > 0);
}

/** Whether counting shows that a demand will not fit once the awaited releases are complete. */
function lacksSlotsAfterReleases(view: View, demand: Demand): boolean {
  const { partition } = demand.app;
  const { nodes } = releaseForecastOf(partition, view.now);
  return demand.bounds.some(({ size, count }) => {
    let missing = count;
    nodes.firstFit(size, (node) => {
      missing -= slotsOn(node, size) - slotsOn(node.original, size);
      return missing <= 0;
    });
    return missing > 0 && !partition.nodeIndex.holds(size, missing);
  });
}

/** Whether an ask may evict in other queues although its own now use more than their share. */
function mayHaveOtherRule(ask: MemberEntry): boolean {
  const { app } = ask;
  if (hasCapacitySetAside(app)) return true;
  const demand = app.partition.consolidatesAlways ? findPreemptingDemand(ask) : undefined;
  return demand !== undefined && (hasAlternatives(demand) || fitsInSum(demand));
}

/** Most of a backlog is in queues that have more than their share, whatever the demand. */
function mayLeafReclaim(leaf: QueueEntry, divisions: Divisions): boolean {
  const mayClaim = (queue: QueueEntry): boolean =>
    isBelowGuarantee(queue) || isBelowFairShare(queue, divisions);
  return divisions.mayReclaim.getOrInsertComputed(leaf, () => findUp(leaf, mayClaim) !== undefined);
}

/** That counts as usage until the search lifts it. */
export function hasCapacitySetAside({ nominatedCount, heldPlaces }: ApplicationEntry): boolean {
  return nominatedCount > 0 || heldPlaces !== null;
}
