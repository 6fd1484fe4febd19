// The part of a unit's cost that depends on the preemptor and on the victims so far, and so changes
// during a search. `victim-cost.ts` has the fixed part.

import { ascending } from "../../../base/order.js";
import { mayPreemptOthers } from "../../../index/asks/demand.js";
import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import { askedMember } from "../../../index/nodes/sites.js";
import { weightOf } from "../../../index/queues/weighted-share.js";
import { branchOf, breaksGuarantee, excessOver } from "../../../ledger/entitlement/guarantees.js";
import { allocationsIn, mayBeReclaimed } from "../../../ledger/evictions.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { penalties, totalCost, type VictimCost } from "../../../policy/victim-order/unit-order.js";
import { costWithin, findFence } from "./fences.js";
import { belowGuaranteeFactor, budgetWindow } from "./tuning.js";
import type { VictimSet } from "./victim-set.js";
import type { VictimUnit } from "./victim-unit.js";

/** Completes the costs of the units that one `VictimSet` offers. */
export class CurrentCosts {
  /** For each leaf, its evictable members, the lowest priority first. */
  private readonly byPriority = new Map<QueueEntry, readonly MemberEntry[]>();

  /** @param evicted  the members that `victims` has evicted, which it keeps up to date */
  constructor(
    private readonly victims: VictimSet,
    private readonly evicted: ReadonlyMap<MemberEntry, VictimUnit>,
  ) {}

  /**
   * Adds the penalties to a unit's cost, and its queue's excess over the guarantee.
   *
   * @param replacing  the victims that the search is trying to replace with larger units, if any
   */
  costOf(
    unit: Omit<VictimUnit, "rule">,
    isMove: boolean,
    replacing: readonly VictimUnit[],
  ): VictimCost {
    const { scope, view, rules } = this.victims;
    const { app, size, members } = unit;
    const cost = costWithin(scope, unit, view.now);
    const { preemptor, types, fairShares } = rules;
    const ownLeaf = preemptor?.queue;
    const { queue: leaf, partition } = app;
    // A move takes nothing from the victim's queues.
    const branch = isMove ? [] : branchOf(leaf, ownLeaf ?? partition.root);
    // Suppose that the victim, once pending again, would preempt a lower priority of its own leaf.
    // Then two jobs lose their work: the eviction cascades. Such a victim gets the same penalties
    // as one that takes its queue below its guarantee and fair share.
    const cascades =
      !isMove &&
      leaf !== ownLeaf &&
      // A fence hides the priorities inside the leaf, so they must not affect the cost.
      !findFence(leaf, scope) &&
      this.wouldPreemptInLeaf(leaf, members, unit.cost.priority);
    const isUnfair = cascades || branch.some((queue) => fairShares?.fallsBelow(queue, size));
    const fallsBelowGuarantee = cascades || branch.some((queue) => breaksGuarantee(queue, size));
    const penalty =
      cost.penalty +
      penalties.breaksGuarantee * Number(fallsBelowGuarantee) +
      penalties.breaksFairShare * Number(isUnfair) +
      penalties.ownQueue * Number(leaf === ownLeaf && !isMove) +
      penalties.violatesBudget * Number(this.violatesBudget(members));
    if (rules.minimizesCount)
      return { ...cost, penalty: 0, priority: 0, isSurplus: false, lostWork: members.length };
    // Between equal victims, the one whose leaf is furthest above its guarantee goes first.
    const excess = shareOf(
      { types, amounts: types.map((type) => excessOver(leaf, type)) },
      partition.total,
    );
    const { priority, isSurplus, lostWork, order } = cost;
    const own = { penalty, priority, excess: excess / weightOf(leaf), isSurplus, lostWork, order };
    // Only a real fall below the guarantee can be waived, and not the penalty for a cascade.
    return fallsBelowGuarantee && !cascades ? waiveGuarantee(leaf, own, replacing) : own;
  }

  /** Whether these members, once evicted, could preempt a lower priority of their own leaf. */
  private wouldPreemptInLeaf(
    leaf: QueueEntry,
    members: readonly MemberEntry[],
    priority: number,
  ): boolean {
    if (!leaf.settings.preemptsWithinQueue || !mayPreemptOthers({ asks: members })) return false;
    const sorted = this.byPriority.getOrInsertComputed(leaf, () =>
      this.victims
        .listOf(leaf)
        .victims.map(({ member }) => member)
        .filter(mayBeReclaimed)
        .sort(ascending(({ shape }) => shape.priority)),
    );
    const lowest = sorted.find((member) => !this.evicted.has(member));
    return lowest !== undefined && lowest.shape.priority < priority;
  }

  /**
   * Whether evicting these members adds a violation of a disruption budget to those of the latest
   * victims. The host's callback knows the budgets, such as PodDisruptionBudgets.
   */
  private violatesBudget(members: readonly MemberEntry[]): boolean {
    const { budgetViolations } = this.victims.view.host;
    if (budgetViolations === undefined || members[0]?.status === "held") return false;
    const before = this.victims
      .chosen(-budgetWindow)
      .flatMap((unit) => allocationsIn(unit.members).map(askedMember));
    const violations = budgetViolations([...before, ...members.map(askedMember)]);
    return violations > 0 && (before.length === 0 || violations > budgetViolations(before));
  }
}

/**
 * Lifts the penalty of a unit that takes its queue below the guarantee, if it would replace
 * reclaimed victims of the same leaf and of no lower priority. For example, a queue would rather
 * lose one young gang, and fall below its guarantee, than many tasks that have run for days. In
 * place of the penalty, the unit's lost work counts several times.
 */
function waiveGuarantee(
  leaf: QueueEntry,
  own: VictimCost,
  replacing: readonly VictimUnit[],
): VictimCost {
  const isAlike = ({ rule, app, cost }: VictimUnit): boolean =>
    rule === "guarantee" &&
    app.queue === leaf &&
    cost.priority >= own.priority &&
    cost.isSurplus === own.isSurplus;
  if (replacing.length === 0 || !replacing.every(isAlike)) return own;
  // The unit gets the penalty and priority of those victims, so that only lost work decides.
  const { penalty, priority } = totalCost(replacing);
  // `^` gives the penalty bits in which the unit differs from those victims. Ignoring the fair
  // share, that must be the guarantee alone. Otherwise the unit would shed another penalty too.
  const differing = (own.penalty ^ penalty) & ~penalties.breaksFairShare;
  if (differing !== penalties.breaksGuarantee) return own;
  return { ...own, penalty, priority, lostWork: own.lostWork * belowGuaranteeFactor };
}
