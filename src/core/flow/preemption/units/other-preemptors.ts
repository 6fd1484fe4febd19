// A large victim frees more than one small preemptor needs. That is wasteful, unless other waiting
// jobs would use the rest and so need no victims of their own. This file estimates how much they
// would use, so that the search for victims can compare lost work per capacity that is used.
//
// For example, eight jobs of 1 GPU wait, and all may preempt. The first considers evicting a gang
// of 8 GPUs. Alone it would use 1 GPU, but together with the others it uses all 8.
//
// All amounts are shares of the cluster, from 0 to 1, and include the demand that is searching.
// Nothing is changed for good: every step runs in the search's transaction, and is rolled back.

import { descending } from "../../../base/order.js";
import { type Demand, mayPreemptOthers } from "../../../index/asks/demand.js";
import { baseOf, variantsOf } from "../../../index/asks/variants.js";
import type { ApplicationEntry, MemberEntry, NodeEntry } from "../../../index/entries.js";
import type { PreemptorSet } from "../../../index/preemption/preemption-queue.js";
import { contains, findStopped } from "../../../index/queues/find-up.js";
import { isGuaranteedAgainst, topOfBranch } from "../../../ledger/entitlement/guarantees.js";
import { budgetRefilledAt } from "../../../ledger/entitlement/lost-work-budget.js";
import { findShortage, needsSlot } from "../../../ledger/shortages.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { cohortOf, keepsDomains } from "../../planner/cohort.js";
import { Packing, type Placement } from "../../planner/packing.js";
import { findPreemptingDemand } from "../preempting-demand.js";
import { reachableLeaves } from "../victim-queues.js";
import { maxPassedPreemptors } from "./tuning.js";
import { lowestPriorityOf } from "./victim-rules.js";
import type { VictimSet } from "./victim-set.js";
import { shareOfUnit, shareOfUnits, type VictimUnit } from "./victim-unit.js";

/** The waiting jobs that will look for victims right after one demand. */
export class OtherPreemptors {
  /** A cache of the highest priority that may be evicted, by preemptor priority and both queues. */
  private readonly highestPriorities = new Map<string, number>();

  constructor(
    private readonly victims: VictimSet,
    private readonly demand: Demand,
  ) {}

  /**
   * The share that the demand and the waiting jobs are entitled to take from a victim's queue,
   * whether or not they fit on its nodes. Counting stops at `enough`.
   */
  wantedFrom(victim: VictimUnit, enough: number): number {
    return this.sumShares(victim, enough, () => true);
  }

  /**
   * The share that would start if some units were evicted: the demand, and the waiting jobs that
   * then fit on the nodes of those units.
   *
   * @param units  already evicted in the transaction
   * @param placements  the planned nodes of the demand
   */
  startingAfter(units: readonly VictimUnit[], placements: readonly Placement[]): number {
    const { view, transaction } = this.victims;
    const { partition } = transaction;
    // A waiting job counts only if it may evict these units. To save time, that is checked for the
    // largest unit only.
    const [largest] = [...units].sort(descending(shareOfUnit));
    if (largest === undefined) return shareOf(this.demand.total, partition.total);
    const nodes = [
      ...new Set(units.flatMap(({ members }) => members.flatMap(({ node }) => node ?? []))),
    ];
    const packing = new Packing(view, transaction);
    const starts = (other: Demand): boolean => {
      if (findShortage(other.app, other.total) !== undefined) return false;
      const nodeOf = new Map<MemberEntry, NodeEntry>();
      for (const ask of other.asks) {
        const filter = packing.filterFor(ask);
        const node = nodes.find((each) => packing.accepts(ask, filter, each));
        if (node === undefined) return false;
        packing.place(ask, node);
        nodeOf.set(ask, node);
      }
      return !other.app.gangState?.topologyKey || keepsDomains(partition, cohortOf(other), nodeOf);
    };
    const checkpoint = transaction.checkpoint();
    for (const { ask, node } of placements) transaction.allocate(ask, node);
    const used = this.sumShares(largest, shareOfUnits(units), starts);
    transaction.rollback(checkpoint);
    return used;
  }

  /**
   * Sums the shares of the demand and of the waiting jobs that may evict `victim` and pass
   * `counts`, until `enough` is reached. Each job that counts is charged to its quotas meanwhile,
   * so that two jobs cannot use the same part of a guarantee.
   */
  private sumShares(
    victim: VictimUnit,
    enough: number,
    counts: (other: Demand) => boolean,
  ): number {
    const { transaction, rules } = this.victims;
    const checkpoint = transaction.checkpoint();
    const admitted = new Set<ApplicationEntry>();
    let sum = 0;
    const admit = ({ app, total }: Demand): void => {
      sum += shareOf(total, app.partition.total);
      for (const scope of app.scopes) {
        transaction.charge(scope.allocated, total, 1);
        if (needsSlot(app, scope) && !admitted.has(app))
          transaction.set(scope, "slotsTaken", scope.slotsTaken + 1);
      }
      admitted.add(app);
    };
    admit(this.demand);
    const tryAdmit = (other: Demand): boolean => {
      const variant = variantsOf(other).find(
        (each) => this.mayEvict(each, victim) && transaction.attempt(() => counts(each)),
      );
      if (variant !== undefined) admit(variant);
      return variant !== undefined;
    };
    // A victim that is moved needs as much elsewhere as it frees, so it leaves nothing for other
    // jobs. The factor allows for rounding errors in the sum.
    if (!rules.moves) this.visitWaiting(tryAdmit, () => sum >= enough * (1 - 1e-9));
    transaction.rollback(checkpoint);
    return sum;
  }

  /**
   * Passes each waiting demand to `admits` once, until `isDone`. Those that were submitted just
   * after the searching demand come first.
   *
   * @param admits  adds a demand to the sum; false if the demand does not count
   */
  private visitWaiting(admits: (other: Demand) => boolean, isDone: () => boolean): void {
    const { app, asks, first } = baseOf(this.demand);
    const { preemptionQueue: queue, preemptorClasses } = app.partition;
    // A job also counts if it may preempt only within one more preemption delay, because a batch of
    // jobs is submitted over some seconds.
    const dueBy = this.victims.view.now + app.queue.settings.preemptionDelay;
    // The asks that have been visited, because the lists below overlap.
    const seen = new Set(asks);
    // Admits the demands of a set up to the first that fails, and returns whether any was admitted.
    const admitsAny = (set: PreemptorSet<MemberEntry> | null): boolean => {
      if (set === null || set.entitledAt > dueBy) return false;
      // This gang has already preempted, and waits for its victims.
      if (set.app.nominatedCount > 0 && set.app.gangState !== null) return false;
      let isAny = false;
      for (const ask of set.asks) {
        if (seen.has(ask)) continue;
        // An ask with a claim needs none of the victim's capacity.
        const other = ask.claim === null && !isDone() ? findPreemptingDemand(ask) : undefined;
        // The asks of a set are alike, so stop at the first that does not count. Also stop at a
        // gang that was visited through another of its asks.
        if (other === undefined || seen.has(other.first)) break;
        for (const member of other.asks) seen.add(member);
        if (!admits(other)) break;
        isAny = true;
      }
      return isAny;
    };
    const fresh = [queue.listFresh(first.preemptorSet), queue.listFresh()];
    for (const list of [...fresh, preemptorClasses.from(first), queue.listFailed()]) {
      let passed = 0;
      for (const each of list) {
        if (isDone()) return;
        const set = "ask" in each ? each.ask.preemptorSet : each;
        if (admitsAny(set)) passed = 0;
        else if (++passed === maxPassedPreemptors) break;
      }
    }
  }

  /**
   * Whether another demand may evict a unit: by a higher priority in the same queue, or else by its
   * guarantee or fair share, if the unit's priority is within its reach.
   */
  private mayEvict(other: Demand, { app: { queue: from }, members }: VictimUnit): boolean {
    const { queue: leaf } = other.app;
    if (!mayPreemptOthers(other) || findStopped(leaf) !== undefined) return false;
    const priority = lowestPriorityOf(other);
    const victimPriority = members[0]?.shape.priority ?? 0;
    if (leaf === from)
      return leaf.settings.preemptsWithinQueue === true && priority > victimPriority;
    const { view, rules } = this.victims;
    const isEntitled =
      isGuaranteedAgainst(other, from) ||
      (budgetRefilledAt(leaf) <= view.now &&
        rules.fairShares?.staysWithin(topOfBranch(leaf, from), other.total) === true);
    if (!isEntitled) return false;
    const key = `${priority} ${leaf.path} ${from.path}`;
    const highest =
      this.highestPriorities.get(key) ??
      reachableLeaves(leaf, priority, (queue) => contains(queue, from)).get(from) ??
      Number.NEGATIVE_INFINITY;
    this.highestPriorities.set(key, highest);
    return victimPriority <= highest;
  }
}
