import { groupBy } from "../../../base/group-by.js";
import { ascending } from "../../../base/order.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { isOverdue } from "../../../index/reservations/expected-ends.js";
import { isFirstEviction, whenEvictable } from "../../../ledger/evictions.js";
import { findGuaranteeShortage } from "../../../ledger/never-preempt.js";
import { findFull, findShortage, type Shortage } from "../../../ledger/shortages.js";
import { type Transaction, tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { cohortOf } from "../../planner/cohort.js";
import { isInfeasible } from "../../planner/feasibility.js";
import { placeAsPlanned } from "../../planner/pack.js";
import { Packing, type Placement } from "../../planner/packing.js";
import { conditionsKeyOf, findShortBound, isPlan, planPlacement } from "../../planner/plan.js";
import type { NoEviction } from "../eviction.js";
import { clearCohort } from "./clear-cohort.js";
import { victimRulesFor } from "./victim-rules.js";
import { VictimSet, type VictimUnit } from "./victim-set.js";

/** The victims of a demand, and the nodes that it gets once they have stopped. */
export interface Nomination {
  readonly demand: Demand;
  readonly placements: readonly Placement[];
  /** None if capacity that is already being released is enough. */
  readonly units: readonly VictimUnit[];
}

/** Above this many units, the planner is not asked again for each one that might be spared. */
const maxReplannedUnits = 64;

/** Limits of the search over all legal sets of victims. */
const maxExhaustiveCandidates = 24;
const maxExhaustiveSets = 2000;

/** Chooses victims whose eviction lets a whole demand start, or none. Source: B-12 to B-15. */
export function planNomination(view: View, demand: Demand): Nomination | NoEviction {
  const { partition } = demand.app;
  if (!demand.asks.every(({ shape }) => shape.preemptionPolicy.allowPreemptOther)) return "no-help";
  if (findGuaranteeShortage(demand.app, demand.asks) !== undefined) return "guarantee";
  return tentatively(partition, (transaction) => {
    transaction.liftNominations(demand.asks);
    const rules = victimRulesFor(demand);
    if (rules === undefined) return "guarantee";
    const shortage = findShortage(demand.app, demand.total);
    if (typeof shortage?.resource === "string" || isInfeasible(view, demand)) return "no-help";
    const search = new VictimSearch(new VictimSet(view, transaction, rules), demand);
    if (search.fits()) return "no-help";
    for (const member of partition.ends.releasing)
      if (!isOverdue(member, view.now)) transaction.evict(member);
    return search.run();
  });
}

/** Whether the eviction limits allow some units now. One larger than a limit may go alone. */
export function checkEvictionLimits(view: View, units: readonly VictimUnit[]): "now" | NoEviction {
  const members = units.flatMap((unit) => unit.members);
  const when = whenEvictable(view, members);
  if (when !== "never") return when;
  const [only, other] = units;
  if (only === undefined || other !== undefined) return "short";
  return isFirstEviction(view, only.app.queue) ? "now" : "later";
}

class VictimSearch {
  /** The latest plan that fitted. */
  private placements: readonly Placement[] = [];
  private readonly transaction: Transaction;
  private setsLeft = maxExhaustiveSets;

  constructor(
    private readonly victims: VictimSet,
    private readonly demand: Demand,
  ) {
    this.transaction = victims.transaction;
  }

  fits(): boolean {
    if (this.findFullScope() !== undefined) return false;
    const plan = planPlacement(this.victims.view, this.transaction, this.demand);
    if (isPlan(plan)) this.placements = plan;
    return isPlan(plan);
  }

  /** The first strategy finds cheap victims. The others find those that it misses. */
  run(): Nomination | NoEviction {
    const { victims, demand } = this;
    const isFound =
      this.fits() ||
      this.attempt(() => this.clearNodes()) ||
      this.attempt(() => this.evictAll()) ||
      this.attempt(() => this.tryAllSets());
    if (!isFound && victims.isAnyTooYoung) return "later";
    if (!isFound) return victims.candidates().next().done ? "no-help" : "short";
    this.spareUnneeded();
    const units = victims.chosen();
    const when = checkEvictionLimits(victims.view, units);
    return when === "now" ? { demand, units, placements: this.placements } : when;
  }

  private attempt(strategy: () => boolean): boolean {
    const checkpoint = this.transaction.checkpoint();
    if (strategy()) return true;
    this.transaction.rollback(checkpoint);
    return false;
  }

  private findFullScope(): Shortage | undefined {
    return findFull(this.demand.app.scopes, this.demand.total);
  }

  private clearNodes(): boolean {
    const { victims, transaction } = this;
    const packing = new Packing(victims.view, transaction);
    if (!clearCohort(victims, packing, cohortOf(this.demand), transaction.nodes.everywhere))
      return false;
    for (const { ask, node } of packing.placements) transaction.deallocate(ask, node);
    let full = this.findFullScope();
    while (full !== undefined) {
      const { scope, resource } = full;
      const helps = ({ app, size }: MemberEntry): boolean =>
        app.scopes.includes(scope) && size.types.includes(Number(resource));
      const isSame = (): boolean => full?.scope === scope && full.resource === resource;
      for (const member of victims.candidates(helps)) {
        this.evict(member);
        full = this.findFullScope();
        if (!isSame()) break;
      }
      if (isSame()) return false;
    }
    return this.fits();
  }

  /** For members that only fit in a certain combination, or not beside victims on other nodes. */
  private evictAll(): boolean {
    let nextTry = 1;
    for (const member of this.victims.candidates()) {
      this.evict(member);
      if (this.victims.position < nextTry) continue;
      if (this.fits()) return true;
      nextTry *= 2;
    }
    return this.fits();
  }

  /** For queues that have little to give, where it matters which of their allocations go. */
  private tryAllSets(): boolean {
    if (!this.victims.isAnyProtected) return false;
    const members: MemberEntry[] = [];
    for (const member of this.victims.candidates())
      if (members.push(member) > maxExhaustiveCandidates) return false;
    // Only the last victim may take a queue below its guarantee, so the largest come last.
    members.sort(ascending((member) => this.victims.unitOf(member)?.cost.disrupted ?? 0));
    return this.trySetsOf(members);
  }

  private trySetsOf(members: readonly MemberEntry[]): boolean {
    if (this.setsLeft-- <= 0 || !this.mayFitWithout(members)) return false;
    return (
      this.fits() ||
      members.some((member, i) =>
        this.attempt(() => this.evict(member) && this.trySetsOf(members.slice(i + 1))),
      )
    );
  }

  /** An upper bound: counts the slots with all of `members` and their gangs gone. */
  private mayFitWithout(members: readonly MemberEntry[]): boolean {
    const { transaction, victims } = this;
    const checkpoint = transaction.checkpoint();
    const evictable = members.filter((member) => victims.unitOf(member) !== undefined);
    for (const member of evictable.flatMap((each) =>
      each.app.gangState?.disruption === "gang" ? [...each.app.members.values()] : [each],
    )) {
      if (member.node?.members.has(member)) transaction.evict(member);
    }
    const mayFit = findShortBound(transaction.nodes, this.demand) === undefined;
    transaction.rollback(checkpoint);
    return mayFit;
  }

  private evict(member: MemberEntry): boolean {
    const unit = this.victims.unitOf(member);
    if (unit !== undefined) this.victims.evict(unit);
    return unit !== undefined;
  }

  private spareUnneeded(): void {
    const { victims, demand } = this;
    if (victims.chosen().length > maxReplannedUnits)
      this.attempt(() => this.spareAroundPlacements());
    const isCountable =
      demand.bounds.length === 1 &&
      !demand.app.gangState?.topologyKey &&
      conditionsKeyOf(victims.view, demand) === "";
    if (isCountable || victims.chosen().length <= maxReplannedUnits)
      victims.spareUnneeded(() => this.fits());
  }

  /** Spares what is not in the way of the present plan. */
  private spareAroundPlacements(): boolean {
    const { victims, transaction } = this;
    const packing = new Packing(victims.view, transaction);
    const byNode = groupBy(this.placements, ({ node }): NodeEntry | null => node);
    const stillFits = ({ node }: MemberEntry): boolean => {
      const mark = packing.mark();
      const fits = placeAsPlanned(packing, byNode.get(node) ?? []);
      packing.rollback(mark);
      return fits;
    };
    const before = victims.chosen().length;
    victims.spareUnneeded(
      ({ members }) => this.findFullScope() === undefined && members.every(stillFits),
    );
    return victims.chosen().length === before || this.fits();
  }
}
