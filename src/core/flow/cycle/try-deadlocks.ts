// Gangs that keep running below their minimum can wait for each other for ever: two gangs of three
// each lose one of six nodes, or two drivers each get two of their three executors. So after its
// grace period such a gang takes what it lacks from later ones, if that makes it whole. No whole
// gang loses a member, so each round leaves one short gang fewer.

import { type Demand, demandOfGang, mayPreemptOthers } from "../../index/asks/demand.js";
import { variantsOf } from "../../index/asks/variants.js";
import type { MemberEntry, PartitionEntry } from "../../index/entries.js";
import { deadlockPeriodMs } from "../../index/preemption/preemption-queue.js";
import { endsOptionalChain } from "../../ledger/entitlement/eviction-chains.js";
import { couldEvict } from "../../ledger/entitlement/priority.js";
import { findFull } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { findShortBound, isPlan, planPlacement } from "../planner/plan.js";
import { listShortGangs, mayBlockEachOther, type ShortGang } from "../preemption/short-gangs.js";
import { planRepair } from "../preemption/units/plan-nomination.js";
import { lowestPriorityOf, type VictimRules } from "../preemption/units/victim-rules.js";
import { reachableLeaves } from "../preemption/victim-queues.js";
import type { Decision } from "./decision.js";

/** Makes one short gang whole, or says when to look again if nothing changes. */
export function tryDeadlocks(view: View, partition: PartitionEntry): Decision | undefined {
  if (deadlockSearchAt(partition) > view.now) return undefined;
  if (!mayBlockEachOther(partition)) return { kind: "postponeDeadlocks", partition, until: never };
  const all = listShortGangs(partition);
  const short = all.filter(({ dueAt }) => dueAt <= view.now);
  let until = all.reduce((at, { dueAt }) => (dueAt > view.now ? Math.min(at, dueAt) : at), never);
  const lookAgain = (): void => {
    until = Math.min(until, view.now + deadlockPeriodMs);
  };
  const failed = new Set<ShortGang>();
  const take = (taker: ShortGang, yielding?: ReadonlySet<ShortGang>): Decision | undefined => {
    const donors = short.filter((each) => each.sequence > taker.sequence || yielding?.has(each));
    const found = taker.demand && planRepair(view, taker.demand, (each) => rulesFor(each, donors));
    if (found === "later" || found === "too-young") lookAgain();
    else if (typeof found !== "object") failed.add(taker);
    // Capacity that is free may be reserved by a donor.
    else if (found.units.length > 0 || donors.some(({ app }) => app.reservation !== null))
      return { kind: "nominate", nomination: found };
    return undefined;
  };
  const offered = short.flatMap((gang) => gang.offered);
  for (const taker of short.length > 1 ? listFitting(view, short, offered) : []) {
    const decision = take(taker);
    if (decision !== undefined) return decision;
  }
  if (failed.size > 0) {
    // An earlier gang yields too, unless it is about to become whole by waiting.
    const waiting = listFitting(view, short, listEndingSoon(view, partition));
    if (waiting.length > 0) lookAgain();
    const yielding = new Set(short.filter((gang) => gang.demand && !waiting.includes(gang)));
    for (const taker of [...failed]) {
      const decision = take(taker, yielding);
      if (decision !== undefined) return decision;
    }
  }
  return { kind: "postponeDeadlocks", partition, until };
}

const never = Number.MAX_SAFE_INTEGER;
/** An earlier gang keeps its members if work that ends within this time makes it whole. */
const soonMs = 3_600_000;

/** When `tryDeadlocks` is due; infinite: not before a change. */
export function deadlockSearchAt(partition: PartitionEntry): number {
  const { gangs, reservations, preemption, preemptionQueue } = partition;
  const mayBlock = preemption.enabled && gangs.degraded.size + reservations.waitingDrivers.size > 1;
  const at = mayBlock ? preemptionQueue.deadlockSearchAt : never;
  return at < never ? at : Number.POSITIVE_INFINITY;
}

/** The allocations that are being released, or reach their run-time limit soon. */
function listEndingSoon({ now }: View, { ends }: PartitionEntry): MemberEntry[] {
  const all = [...ends.inOrder({ plannedAt: now, timeoutMs: 0, limitsOnly: true })];
  return all.filter(({ at }) => at <= now + soonMs).map(({ member }) => member);
}

/** The gangs that could become whole if some members ended, except for their own. */
function listFitting(
  view: View,
  gangs: readonly ShortGang[],
  ended: readonly MemberEntry[],
): ShortGang[] {
  const [first] = ended;
  if (first === undefined) return [];
  const isEnded = new Set(ended);
  return tentatively(first.app.partition, (transaction) => {
    for (const member of ended) transaction.evict(member);
    return gangs.filter(({ app, demand, offered }) => {
      if (demand === undefined || findShortBound(transaction.nodes, demand)) return false;
      const checkpoint = transaction.checkpoint();
      for (const member of offered) if (isEnded.has(member)) transaction.restore(member);
      transaction.liftHeldPlaces(demand);
      const fits = variantsOf(demand).some((each) =>
        isPlan(findFull(app.scopes, each.total) ?? planPlacement(view, transaction, each)),
      );
      transaction.rollback(checkpoint);
      return fits;
    });
  });
}

/**
 * The rules for taking members from `donors`. Every protection of a victim holds, except that of
 * its queue's guarantee.
 */
function rulesFor(demand: Demand, donors: readonly ShortGang[]): VictimRules {
  const { app, total } = demand;
  const priority = lowestPriorityOf(demand);
  const leaves = new Map(reachableLeaves(app.queue, priority));
  if (app.queue.settings.preemptionPolicy !== "disabled") leaves.set(app.queue, priority);
  const offered = new Set(donors.flatMap((gang) => gang.offered));
  const ruleFor: VictimRules["ruleFor"] = ({ app: donor, members, size, cost }) => {
    if (!members.every((member) => offered.has(member))) return undefined;
    if (members.some(endsOptionalChain)) return undefined;
    if (donor.gangState?.disruption === "gang" && !cost.isSurplus) return undefined;
    // The victims still count for their queue, so their replacements would add nothing to it.
    const added = { types: size.types, amounts: size.types.map(() => 0) };
    const retry = { ...demandOfGang(donor, members), total: added };
    return mayPreemptOthers(retry) && couldEvict(retry, demand) ? undefined : "deadlock";
  };
  return { leaves, preemptor: app, types: total.types, ruleFor };
}
