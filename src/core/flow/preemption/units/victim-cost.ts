import { ascending } from "../../../base/order.js";
import type { Millis } from "../../../base/time.js";
import { keyedSum, totalOf } from "../../../index/asks/demand.js";
import { isLive } from "../../../index/asks/member-status.js";
import type { GroupNode } from "../../../index/asks/tree/group-node.js";
import type { GroupTree } from "../../../index/asks/tree/group-tree.js";
import { TreeLosses } from "../../../index/asks/tree/tree-losses.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../../index/entries.js";
import { mayBeReclaimed } from "../../../ledger/evictions.js";
import { listOf, type Sum } from "../../../model/resources/amounts.js";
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

/**
 * How many members a member's task group has above its minimum; infinite without one. In a tree it
 * is 1 or 0, and holds only while no other member is evicted.
 */
export function surplusAround(member: MemberEntry): number {
  const { app, shape, status } = member;
  const { gangState } = app;
  const tree = gangState?.tree;
  const group = tree?.find(shape.taskGroupName);
  if (tree !== undefined && group !== undefined)
    return Number(status === "held" ? !tree.present.needs(group) : surplusOfTree(tree).has(member));
  return gangState?.keepsMinimum
    ? gangState.surplusOf(shape.taskGroupName) + Number(status === "held")
    : Number.POSITIVE_INFINITY;
}

function surplusOfTree(tree: GroupTree): ReadonlySet<MemberEntry> {
  return tree.knownSurplus ?? new TreeLosses(tree).surplus;
}

const maxEndedVictims = 32;

/** The allocations of a leaf, roughly the cheapest first. Some may have ended since. */
export function victimsIn(leaf: QueueEntry, now: Millis): NonNullable<QueueEntry["victims"]> {
  if (leaf.victims?.at !== now) leaf.victims = null;
  // A change to a gang reorders its members, unless none of them is left to evict.
  for (const { members } of leaf.victims?.changedGangs ?? [])
    if ([...members.values()].some(mayBeReclaimed)) leaf.victims = null;
  if (leaf.victims === null) {
    const sorted = sortVictims(leaf, now);
    leaf.victims = {
      at: now,
      members: sorted.map(({ member }) => member),
      unitSizes: sorted.map(({ unitSize }) => unitSize),
      distinctSizes: [...new Set(sorted.map(({ unitSize }) => unitSize))].filter(
        (size) => size !== null,
      ),
      changedGangs: new Set(),
    };
  }
  const { victims } = leaf;
  victims.changedGangs.clear();
  // Earlier victims gather at the front, where every search would pass them again.
  const first = victims.members.findIndex(mayBeReclaimed);
  if (first > maxEndedVictims) {
    victims.members = victims.members.slice(first);
    victims.unitSizes = victims.unitSizes.slice(first);
  }
  return victims;
}

interface PricedMember {
  readonly member: MemberEntry;
  readonly cost: VictimCost;
  readonly unitSize: Sum | null;
}

function sortVictims(leaf: QueueEntry, now: Millis): PricedMember[] {
  const priced: PricedMember[] = [];
  const gangSizes = new Map<string, Sum>();
  const sizeOfGang = (members: Iterable<MemberEntry>): Sum => {
    const { types, amounts } = totalOf([...members].filter(isLive));
    const size = keyedSum(types, amounts);
    if (!gangSizes.has(size.key)) gangSizes.set(size.key, size);
    return gangSizes.get(size.key) ?? size;
  };
  for (const { members, gangState, held, realCount, placeholderCount } of leaf.applications) {
    if (realCount + placeholderCount === 0 && held === null) continue;
    const own = [...members.values(), ...(held?.keys() ?? [])].filter(mayBeReclaimed);
    const whole = gangState?.disruption === "gang" ? sizeOfGang(members.values()) : undefined;
    // Any member could go as surplus, but only as many as there are: the youngest are listed so.
    const surplus = !gangState?.hasSurplus
      ? undefined
      : gangState.tree
        ? surplusOfTree(gangState.tree)
        : new Set(gangState.listSurplus().flat());
    for (const member of own) {
      const around = surplusAround(member);
      const cost = baseCostOf(
        member,
        surplus?.has(member) || !Number.isFinite(around) ? around : 0,
        now,
      );
      const isWhole = whole !== undefined && around <= 0 && member.status !== "held";
      priced.push({
        member,
        // The list is kept while the tasks of an originator end.
        cost: member.shape.originator ? { ...cost, lostWork: 0 } : cost,
        unitSize: surplus !== undefined ? null : isWhole ? whole : member.size,
      });
    }
  }
  return priced.sort((a, b) => costOrderInLeaf(a.cost, b.cost));
}

/** The run time that an eviction is taken to waste. */
function countedRunMs(placedAt: Millis, now: Millis): Millis {
  return Math.max(leastLostMs, now - placedAt);
}

/**
 * A gang that is useless below its minimum does no work that an eviction could disrupt, unless its
 * replacement has a place.
 */
function isStalled({ gangState, held }: ApplicationEntry): boolean {
  return gangState?.disruption === "gang" && gangState.isDegraded && held === null;
}

/** The work that evicting all members of an application would waste. */
function lostWorkOf({ members }: ApplicationEntry, now: Millis): number {
  return lostWorkIn(
    [...members.values()].filter(isLive).sort(ascending(({ order }) => order)),
    now,
  );
}

function lostWorkIn(members: readonly MemberEntry[], now: Millis): number {
  return members.reduce(
    (sum, { app, size, placedAt }) =>
      sum + shareOf(size, app.partition.total) * countedRunMs(placedAt, now),
    0,
  );
}

/**
 * The cost of a whole gang. An originator has no penalty here: it stands for the loss of the whole
 * application, which this already is.
 *
 * @param members  the live ones, in order of allocation
 */
export function wholeCostOf(
  app: ApplicationEntry,
  members: readonly MemberEntry[],
  now: Millis,
): VictimCost {
  const isOptedOut = members.some(({ shape }) => !shape.preemptionPolicy.allowPreemptSelf);
  return {
    penalty: penalties.optedOut * Number(isOptedOut),
    priority: members.reduce(
      (most, { shape }) => Math.max(most, shape.priority),
      -Number.MAX_SAFE_INTEGER,
    ),
    excess: 0,
    isSurplus: false,
    lostWork: isStalled(app) ? 0 : lostWorkIn(members, now),
    order: members[0]?.order ?? Number.MAX_SAFE_INTEGER,
  };
}

/** The same for one group of a tree, with its descendants. */
export function groupCostOf(
  app: ApplicationEntry,
  group: GroupNode,
  members: readonly MemberEntry[],
  now: Millis,
): VictimCost {
  const cost = wholeCostOf(app, members, now);
  const endsAll = members.length < app.realCount && members.some(({ shape }) => shape.originator);
  return {
    ...cost,
    penalty: cost.penalty + penalties.originator * Number(endsAll),
    lostWork: group.degradedSince !== null && app.held === null ? 0 : cost.lostWork,
  };
}
