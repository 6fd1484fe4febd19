import { ascending } from "../../../base/order.js";
import type { Millis } from "../../../base/time.js";
import { isLive } from "../../../index/asks/member-status.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../../index/entries.js";
import { mayBeReclaimed } from "../../../ledger/evictions.js";
import { listOf } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import {
  costOrderInLeaf,
  penalties,
  type VictimCost,
} from "../../../policy/victim-order/unit-order.js";
import { leastLostMs } from "./tuning.js";

/** The cost of a member as far as it does not depend on the preemptor. */
export function baseCostOf(
  { app, shape, size, order, placedAt, status }: MemberEntry,
  surplus: number,
  now: Millis,
): VictimCost {
  const { gangState, partition, allocated, allocatedPlaceholder } = app;
  const isWhole = shape.originator || (surplus <= 0 && gangState?.disruption === "gang");
  const { total } = partition;
  const share = isWhole
    ? shareOf(listOf(allocated), total) + shareOf(listOf(allocatedPlaceholder), total)
    : shareOf(size, total);
  return {
    penalty:
      penalties.originator * Number(shape.originator) +
      penalties.optedOut * Number(!shape.preemptionPolicy.allowPreemptSelf),
    priority: shape.priority,
    excess: 0,
    isSurplus: surplus > 0 && Number.isFinite(surplus),
    // A held place goes just before the gang that needs it.
    lostWork:
      status === "held"
        ? (isWhole ? lostWorkOf(app, now) : 0) - 1
        : isStalled(app)
          ? 0
          : share * countedRunMs(placedAt, now),
    order,
  };
}

/** How many members a member's task group has above its minimum; infinite without one. */
export function surplusAround({ app: { gangState }, shape, status }: MemberEntry): number {
  return gangState?.keepsMinimum
    ? gangState.surplusOf(shape.taskGroupName) + Number(status === "held")
    : Number.POSITIVE_INFINITY;
}

const maxEndedVictims = 32;

/** The allocations of a leaf, roughly the cheapest first. Some may have ended since. */
export function victimsIn(leaf: QueueEntry, now: Millis): readonly MemberEntry[] {
  if (leaf.victims?.at !== now) leaf.victims = null;
  // A change to a gang reorders its members, unless none of them is left to evict.
  for (const { members } of leaf.victims?.changedGangs ?? [])
    if ([...members.values()].some(mayBeReclaimed)) leaf.victims = null;
  leaf.victims ??= { at: now, members: sortVictims(leaf, now), changedGangs: new Set() };
  const { victims } = leaf;
  victims.changedGangs.clear();
  // Earlier victims gather at the front, where every search would pass them again.
  const first = victims.members.findIndex(mayBeReclaimed);
  if (first > maxEndedVictims) victims.members = victims.members.slice(first);
  return victims.members;
}

function sortVictims(leaf: QueueEntry, now: Millis): MemberEntry[] {
  const priced: { member: MemberEntry; cost: VictimCost }[] = [];
  for (const { members, gangState, held } of leaf.applications) {
    const own = [...members.values(), ...(held?.keys() ?? [])].filter(mayBeReclaimed);
    // Any member could go as surplus, but only as many as there are: the youngest are listed so.
    const surplus = gangState?.hasSurplus ? new Set(gangState.listSurplus().flat()) : undefined;
    for (const member of own) {
      const around = surplusAround(member);
      const cost = baseCostOf(
        member,
        surplus?.has(member) || !Number.isFinite(around) ? around : 0,
        now,
      );
      // The list is kept while the tasks of an originator end.
      priced.push({ member, cost: member.shape.originator ? { ...cost, lostWork: 0 } : cost });
    }
  }
  return priced.sort((a, b) => costOrderInLeaf(a.cost, b.cost)).map(({ member }) => member);
}

/** The run time that an eviction is taken to waste. */
function countedRunMs(placedAt: Millis, now: Millis): Millis {
  return Math.max(leastLostMs, now - placedAt);
}

/**
 * A gang that is useless below its minimum does no work that an eviction could disrupt, unless its
 * replacement has a place.
 */
export function isStalled({ gangState, held }: ApplicationEntry): boolean {
  return gangState?.disruption === "gang" && gangState.isDegraded && held === null;
}

/** The work that evicting all members of an application would waste. */
export function lostWorkOf({ members, partition }: ApplicationEntry, now: Millis): number {
  const running = [...members.values()].filter(isLive).sort(ascending(({ order }) => order));
  return running.reduce(
    (sum, { size, placedAt }) => sum + shareOf(size, partition.total) * countedRunMs(placedAt, now),
    0,
  );
}
