import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../../index/entries.js";
import { mayBeEvicted } from "../../../ledger/evictions.js";
import { listOf } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import {
  costOrderInLeaf,
  penalties,
  type VictimCost,
} from "../../../policy/victim-order/unit-order.js";

/** The cost of a member as far as it does not depend on the preemptor. */
export function baseCostOf({ app, shape, size, order }: MemberEntry, surplus: number): VictimCost {
  const { gangState, partition, allocated, allocatedPlaceholder } = app;
  const isWhole = shape.originator || (surplus <= 0 && gangState?.disruption === "gang");
  const { total } = partition;
  return {
    penalty:
      penalties.originator * Number(shape.originator) +
      penalties.optedOut * Number(!shape.preemptionPolicy.allowPreemptSelf),
    priority: shape.priority,
    excess: 0,
    isSurplus: surplus > 0 && Number.isFinite(surplus),
    disrupted: isStalled(app)
      ? 0
      : isWhole
        ? shareOf(listOf(allocated), total) + shareOf(listOf(allocatedPlaceholder), total)
        : shareOf(size, total),
    order,
  };
}

/** How many members a member's task group has above its minimum; infinite without one. */
export function surplusAround({ app: { gangState }, shape }: MemberEntry): number {
  return gangState?.keepsMinimum
    ? gangState.surplusOf(shape.taskGroupName)
    : Number.POSITIVE_INFINITY;
}

const maxEndedVictims = 32;

/** The allocations of a leaf, roughly the cheapest first. Some may have ended since. */
export function victimsIn(leaf: QueueEntry): readonly MemberEntry[] {
  // A change to a gang reorders its members, unless none of them is left to evict.
  for (const { members } of leaf.victims?.changedGangs ?? [])
    if ([...members.values()].some(mayBeEvicted)) leaf.victims = null;
  leaf.victims ??= { members: sortVictims(leaf), changedGangs: new Set() };
  const { victims } = leaf;
  victims.changedGangs.clear();
  // Earlier victims gather at the front, where every search would pass them again.
  const first = victims.members.findIndex(mayBeEvicted);
  if (first > maxEndedVictims) victims.members = victims.members.slice(first);
  return victims.members;
}

function sortVictims(leaf: QueueEntry): MemberEntry[] {
  return [...leaf.applications]
    .flatMap(({ members }) => [...members.values()].filter(mayBeEvicted))
    .map((member) => {
      const cost = baseCostOf(member, surplusAround(member));
      // The list is kept while the tasks of an originator end.
      return { member, cost: member.shape.originator ? { ...cost, disrupted: 0 } : cost };
    })
    .sort((a, b) => costOrderInLeaf(a.cost, b.cost))
    .map(({ member }) => member);
}

/** A gang that is useless below its minimum does no work that an eviction could disrupt. */
export function isStalled({ gangState }: ApplicationEntry): boolean {
  return gangState?.disruption === "gang" && gangState.isDegraded;
}
