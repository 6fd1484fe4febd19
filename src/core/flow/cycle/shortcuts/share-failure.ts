import type { AskClass } from "../../../index/asks/ask-class.js";
import type { Demand } from "../../../index/asks/demand.js";
import { demandOf } from "../../../index/asks/eligibility.js";
import type { PartitionEntry, QueueEntry } from "../../../index/entries.js";
import { findUp } from "../../../index/queues/find-up.js";
import type { EqualDemands, GroupedClass } from "../../../index/waiting/equal-demands.js";
import { requeue } from "../../../index/waiting/wait-list.js";
import { hasUnusedGuarantee } from "../../../ledger/entitlement/guarantees.js";
import { findFull } from "../../../ledger/shortages.js";
import type { View } from "../../../ledger/view.js";
import { amountIn } from "../../../model/resources/amounts.js";
import { innermostCohort } from "../../planner/cohort.js";
import { listHolding } from "../../planner/place-cohort.js";
import { findShortBound } from "../../planner/plan.js";
import { leavesInOrder } from "../../reservation/choose-holder.js";
import { type Failure, waitAt } from "../failure.js";
import {
  BackfillCheck,
  blocksEveryLeaf,
  dependsOnlyOnKey,
  lacksSpareNodes,
} from "./backfill-check.js";
import { SpareSlots } from "./spare-slots.js";

// A full cluster has the same few job shapes waiting in every queue. Whether one fits depends on
// the nodes and on the reservations ahead of it, not on its queue. So the classes of all leaves
// that failed for such a reason wait together, and one check answers for all of them. The check
// only rules out: a class that passes it returns to its leaf and is tried in its turn. Most
// releases make space for one job, so at first only the classes of the foremost leaf return.

/** Lets a class wait with equal demands. False if its failure is its own. */
export function shareFailure(askClass: AskClass, demand: Demand, failure: Failure): boolean {
  const isShared =
    failure.at === "nodes" || lacksSpareNodes(failure) || lacksClusterTotal(demand, failure);
  if (!isShared || !dependsOnlyOnKey(demand)) return false;
  const { partition, queue } = demand.app;
  askClass.leave();
  wait(partition, partition.equalDemands.join(demand.key, askClass, queue), failure);
  return true;
}

/** Whether the whole cluster has less free than a demand needs, which is so in every leaf. */
function lacksClusterTotal({ total }: Demand, failure: Failure): boolean {
  if (failure.at !== "quota" || !failure.scope.isCluster) return false;
  return typeof failure.resource === "number" && failure.need === amountIn(total, failure.resource);
}

/** A class of a woken group that counting has not ruled out. */
interface Candidate {
  readonly grouped: GroupedClass;
  readonly group: EqualDemands;
  readonly check: BackfillCheck;
  /** Counting says that it fits, so that checking it first would only plan it twice. */
  readonly isLikely: boolean;
}

/** The classes of the woken groups during one step. End it with `close`. */
export class WokenClasses {
  private readonly byLeaf = new Map<QueueEntry, Candidate[]>();

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
  ) {
    const { woken } = partition.equalDemands;
    const holder = partition.root.reservations.find(blocksEveryLeaf);
    const spareSlots = holder && new SpareSlots(holder);
    for (const group of woken) this.review(group, spareSlots);
  }

  /**
   * Requeues the classes of the first leaf that has any which may fit.
   *
   * @returns that leaf, if later ones may have such classes too
   */
  requeueFirstLeaf(): QueueEntry | undefined {
    const { byLeaf } = this;
    for (const leaf of byLeaf.size > 1 ? leavesInOrder(this.partition.root) : byLeaf.keys()) {
      if (this.requeueIn(leaf, true) && byLeaf.size > 0) return leaf;
      if (byLeaf.size === 0) break;
    }
    // Stopped leaves have no place in the order.
    this.requeueWhere(() => true);
    return undefined;
  }

  /** Requeues the classes that may fit, in the leaves that pass a test. */
  requeueWhere(isWanted: (leaf: QueueEntry) => boolean): void {
    for (const leaf of this.byLeaf.keys()) if (isWanted(leaf)) this.requeueIn(leaf, false);
  }

  /** Requeues the classes that could go before a placement: as a repair, or within a guarantee. */
  requeueRivals(): void {
    const { gangs, options, guaranteedQueues } = this.partition;
    if (gangs.degraded.size > 0) this.requeueWhere(() => true);
    else if (options.ownersFirst && guaranteedQueues.size > 0)
      this.requeueWhere((leaf) => findUp(leaf, hasUnusedGuarantee) !== undefined);
  }

  /** Leaves the groups whose classes were not all checked to the next step. */
  close(): void {
    for (const candidates of this.byLeaf.values())
      for (const { group, grouped } of candidates) if (group.classes.has(grouped)) requeue(group);
  }

  private review(group: EqualDemands, spareSlots: SpareSlots | undefined): void {
    const { partition, byLeaf } = this;
    partition.equalDemands.woken.delete(group);
    const [first] = group.classes;
    const askSet = first?.waiter.askSets.first;
    const own = askSet && demandOf(askSet);
    const demand = own?.key === group.key && dependsOnlyOnKey(own) ? own : undefined;
    const shortage = demand && findFull([partition.root], demand.total);
    if (shortage !== undefined) {
      wait(partition, group, shortage);
      return;
    }
    const count = demand && spareSlots?.findShortage(demand.first.size, demand.asks.length);
    if (demand && (count ? count.free < demand.asks.length : lacksCapacity(demand))) {
      wait(partition, group, { at: "nodes", size: demand.first.size });
      return;
    }
    const holder = count && spareSlots?.holder;
    const check = new BackfillCheck(this.view, group.key, demand?.total, holder);
    if (check.failure !== undefined) wait(partition, group, check.failure);
    const isLikely = demand !== undefined && !count && !demand.app.gangState?.topologyKey;
    for (const grouped of group.classes) {
      if (check.isStillTooLong(grouped)) continue;
      const candidates = byLeaf.get(grouped.leaf);
      const candidate = { grouped, group, check, isLikely };
      if (candidates === undefined) byLeaf.set(grouped.leaf, [candidate]);
      else candidates.push(candidate);
    }
  }

  /** Whether it has requeued any class. */
  private requeueIn(leaf: QueueEntry, isFirst: boolean): boolean {
    const candidates = this.byLeaf.get(leaf);
    if (candidates === undefined) return false;
    this.byLeaf.delete(leaf);
    let isRequeued = false;
    for (const { grouped, group, check, isLikely } of candidates) {
      // An attempt in an earlier leaf may have reindexed it.
      if (!group.classes.has(grouped)) continue;
      if (!(isFirst && isLikely) && check.isBlocked(grouped) && check.failure !== undefined) {
        wait(this.partition, group, check.failure);
        continue;
      }
      requeue(grouped.waiter);
      isRequeued = true;
    }
    return isRequeued;
  }
}

function wait(partition: PartitionEntry, group: EqualDemands, failure: Failure): void {
  if (group.waitsFor.has(failure.at) || partition.equalDemands.woken.has(group)) return;
  group.waitsFor.add(failure.at);
  waitAt(partition, group, failure);
}

function lacksCapacity(demand: Demand): boolean {
  const { partition, gangState } = demand.app;
  const { nodeIndex: nodes } = partition;
  if (findShortBound(nodes, demand) !== undefined) return true;
  if (!gangState?.topologyKey) return false;
  return listHolding({ nodes, partition }, innermostCohort(demand), nodes.everywhere).length === 0;
}
