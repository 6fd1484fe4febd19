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

/**
 * The waiting jobs that will look for victims right after a demand. What its victims free beyond
 * its own need saves them an eviction. Amounts are shares of the cluster, and include the demand.
 */
export class OtherPreemptors {
  private readonly highestPriorities = new Map<string, number>();

  constructor(
    private readonly victims: VictimSet,
    private readonly demand: Demand,
  ) {}

  /** How much they are entitled to take from the queue of a victim, read up to `enough`. */
  wantedFrom(victim: VictimUnit, enough: number): number {
    return this.sumShares(victim, enough, () => true);
  }

  /** How much would start on the nodes of some evicted units, once the demand has its nodes. */
  startingAfter(units: readonly VictimUnit[], placements: readonly Placement[]): number {
    const { view, transaction } = this.victims;
    const { partition } = transaction;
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

  /** Charges each job that counts to its queues, so that a guarantee serves only once. */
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
    // A moved victim needs as much elsewhere as it frees.
    if (!rules.moves) this.visitWaiting(tryAdmit, () => sum >= enough * (1 - 1e-9));
    transaction.rollback(checkpoint);
    return sum;
  }

  /**
   * Offers each demand once, those submitted just after ours first. Not all need be due: a sweep is
   * submitted over some seconds, and a round retries only the first jobs of a class and of a leaf.
   */
  private visitWaiting(admits: (other: Demand) => boolean, isDone: () => boolean): void {
    const { app, asks, first } = baseOf(this.demand);
    const { preemptionQueue: queue, preemptorClasses } = app.partition;
    const dueBy = this.victims.view.now + app.queue.settings.preemptionDelay;
    const seen = new Set(asks);
    const admitsAny = (set: PreemptorSet<MemberEntry> | null): boolean => {
      if (set === null || set.entitledAt > dueBy) return false;
      if (set.app.nominatedCount > 0 && set.app.gangState !== null) return false;
      let isAny = false;
      for (const ask of set.asks) {
        if (seen.has(ask)) continue;
        const other = ask.claim === null && !isDone() ? findPreemptingDemand(ask) : undefined;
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
        if (admitsAny("ask" in each ? each.ask.preemptorSet : each)) passed = 0;
        else if (++passed === maxPassedPreemptors) break;
      }
    }
  }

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
