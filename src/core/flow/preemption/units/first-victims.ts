import { must } from "../../../base/fail.js";
import { type Demand, totalOf } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { slotsIn } from "../../../index/nodes/node-pool.js";
import { isOutsider } from "../../../ledger/entitlement/borrowing.js";
import { amountIn, emptySum, type Sum } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { costOrder } from "../../../policy/victim-order/unit-order.js";
import { cohortOf } from "../../planner/cohort.js";
import { usableBy } from "./clear-cohort.js";
import { potentialOn } from "./potential.js";
import { maxRestarts, maxSearchedNodes, maxSmallCluster } from "./tuning.js";
import type { VictimSet } from "./victim-set.js";
import { shareOfUnit, type VictimUnit } from "./victim-unit.js";

/**
 * Lists the units with which a failed reclaim starts again, those that free most first. Cheap
 * victims may use up what a queue borrows: with 8 GPUs borrowed it can lose a gang of 2 x 8, but
 * not after a task of 8.
 */
export function listFirstVictims(victims: VictimSet, demand: Demand): VictimUnit[] {
  const { allocationCount, total } = victims.transaction.partition;
  // On a large cluster, only a unit larger than the cheapest or a member is worth another search.
  const [cheapest] = allocationCount > maxSmallCluster ? victims.candidates() : [];
  const { size: wanted } = must(demand.bounds[0], "a demand has a bound");
  const least = Math.min(
    shareOf((cheapest && victims.unitOf(cheapest)?.size) ?? emptySum, total),
    shareOf(wanted, total),
  );
  const isUsable = usableBy(victims, cohortOf(demand));
  const units = new Map<MemberEntry | undefined, VictimUnit>();
  for (const leaf of victims.rules.leaves.keys())
    for (const { member, unitSize } of victims.listReachable(leaf)) {
      const { node } = member;
      if ((unitSize && shareOf(unitSize, total) <= least) || !node || !isUsable(node)) continue;
      if (demand.sizes.every((size) => potentialOn(victims, node, size) === 0)) continue;
      const unit = victims.unitOf(member);
      if (unit && shareOfUnit(unit) > least) units.set(unit.members[0], unit);
    }
  const ranked = Array.from(units.values(), (unit) => ({ unit, slots: slotsFreedBy(unit, wanted) }))
    .sort(
      (a, b) =>
        b.slots - a.slots ||
        shareOfUnit(b.unit) - shareOfUnit(a.unit) ||
        costOrder(a.unit.cost, b.unit.cost),
    )
    .map(({ unit }) => unit);
  // Equal units would fail alike, and use up the restarts.
  const kindOf = ({ members }: VictimUnit): string =>
    members.map((each) => kindOfMember(each) + kindOfNode(victims, demand, each.node)).join();
  return takeDistinct(ranked, kindOf, maxRestarts);
}

/** One of each kind of node that could hold a whole demand, and has victims of several kinds. */
export function listMixedNodes(victims: VictimSet, demand: Demand): NodeEntry[] {
  const { nodes } = victims.transaction;
  const { size, count } = must(demand.bounds[0], "a demand has a bound");
  const isUsable = usableBy(victims, cohortOf(demand));
  const mixed = nodes.everywhere.nodes.filter(
    (node) =>
      potentialOn(victims, node, size) >= count &&
      isUsable(node) &&
      new Set(Array.from(node.members, kindOfMember)).size > 1,
  );
  return takeDistinct(mixed, (node) => kindOfNode(victims, demand, node), maxSearchedNodes);
}

/** Counts the members of a size that would fit on a unit's nodes after its eviction. */
function slotsFreedBy({ members }: VictimUnit, size: Sum): number {
  let slots = 0;
  for (const [node, local] of Map.groupBy(members, ({ node }) => node)) {
    const freed = totalOf(local);
    if (node !== null) slots += slotsIn((type) => freeOn(node, type) + amountIn(freed, type), size);
  }
  return slots;
}

function kindOfMember({ app, size }: MemberEntry): string {
  return `${app.queue.path} ${size.key} ${app.gangState?.live} ${isOutsider(app)}`;
}

/**
 * Returns a key that is equal for nodes with equal capacity and members, unless topology matters.
 */
function kindOfNode(victims: VictimSet, { app }: Demand, node: NodeEntry | null): string {
  if (node === null || app.gangState?.topologyKey) return `${node?.id}`;
  const members = Array.from(
    node.members,
    (each) => kindOfMember(each) + victims.isCandidate(each),
  );
  return `${node.total} ${node.occupied} ${members.sort()}`;
}

function takeDistinct<T>(items: readonly T[], kindOf: (item: T) => string, count: number): T[] {
  const kinds = new Set<string>();
  const taken: T[] = [];
  for (const item of items) {
    if (taken.length >= count) break;
    const kind = kindOf(item);
    if (!kinds.has(kind)) taken.push(item);
    kinds.add(kind);
  }
  return taken;
}
