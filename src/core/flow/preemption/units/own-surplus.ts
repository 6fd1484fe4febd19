import { type Demand, totalOf } from "../../../index/asks/demand.js";
import type { GangState, Shortfall } from "../../../index/asks/gang-state.js";
import type { MemberEntry } from "../../../index/entries.js";
import { fitsOn, freeOn } from "../../../index/nodes/capacity.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import { mayBeEvicted } from "../../../ledger/evictions.js";
import { placesFor } from "../../../ledger/held-places.js";
import { findFull } from "../../../ledger/shortages.js";
import type { Transaction } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { type Amounts, amountIn, type Sum } from "../../../model/resources/amounts.js";
import { blockingAnyVariant } from "../../reservation/backfill.js";
import type { VictimRules } from "./victim-rules.js";

/**
 * Offers a gang its own surplus members, whatever their priority, but not its driver.
 *
 * @param ignoresReleases  whether it cannot wait for the releases that are in progress
 */
export function surplusRules(demand: Demand, ignoresReleases: boolean): VictimRules {
  const { app, total } = demand;
  const places = new Set(placesFor(demand));
  const former = new Set(app.gangState?.formerMinimum);
  const isKept = (member: MemberEntry): boolean =>
    member.shape.originator || places.has(member) || former.has(member.shape.key);
  return {
    leaves: new Map([[app.queue, Number.POSITIVE_INFINITY]]),
    preemptor: null,
    types: total.types,
    ignoresReleases,
    repairs: demand,
    ruleFor: (unit) =>
      unit.cost.isSurplus && !unit.members.some(isKept) ? "own-surplus" : undefined,
  };
}

/**
 * Whether a gang's missing members might fit in place of its own surplus members. False if a quota
 * or every node would stay too full. This costs far less than a search for victims.
 */
export function mayFitInSurplus(demand: Demand): boolean {
  const { gangState: gang, partition, heldPlaces, scopes } = demand.app;
  if (gang === null || heldPlaces !== null || partition.ends.releasing.size > 0) return true;
  gang.knownShortfall ??= shortfallOf(demand, gang);
  const { total, sizes } = gang.knownShortfall;
  return (
    findFull(scopes, total) === undefined &&
    sizes.every(
      ({ size, byNode }) =>
        byNode.some(({ node, rest }) => node && fitsOn(node, rest)) ||
        partition.nodeIndex.firstFit(size, () => true),
    )
  );
}

/**
 * What a demand would still need without its gang's surplus members: in total, and on each node.
 */
function shortfallOf({ app, total, sizes }: Demand, gang: GangState): Shortfall {
  const restOf = ({ types, amounts }: Sum, members: readonly MemberEntry[]): Sum => {
    const groups = [...Map.groupBy(members, ({ shape }) => shape.taskGroupName)];
    const freed = totalOf(
      groups.flatMap(([name, group]) => {
        const isCounted = !gang.tree && group.every(({ size }) => size.key === group[0]?.size.key);
        return isCounted ? group.slice(0, Math.max(0, gang.surplusOf(name))) : group;
      }),
    );
    return { types, amounts: types.map((type, i) => (amounts[i] ?? 0) - amountIn(freed, type)) };
  };
  const own = [...app.members.values()].filter(mayBeEvicted);
  const nodes = [...Map.groupBy(own, ({ node }) => node)];
  return {
    total: restOf(total, own),
    sizes: sizes.map((size) => ({
      size,
      byNode: nodes.map(([node, local]) => ({ node, rest: restOf(size, local) })),
    })),
  };
}

/** Uses up the free capacity and the headroom that are reserved for jobs ahead of a demand. */
export function closeReserved(view: View, transaction: Transaction, demand: Demand): void {
  const { types } = demand.total;
  const fill = (used: Amounts, freeOf: (type: number) => number): void => {
    const amounts = types.map(freeOf).map((free) => (free > 0 && Number.isFinite(free) ? free : 0));
    transaction.charge(used, { types, amounts }, 1);
  };
  for (const { nodes, scopes } of blockingAnyVariant(view, demand)) {
    for (const scope of scopes)
      if (!scope.isCluster) fill(scope.allocated, (type) => headroomAt(scope, type));
    for (const node of nodes.keys()) {
      transaction.onRollback(() => transaction.nodes.refresh(node));
      fill(node.allocated, (type) => freeOn(node, type));
      transaction.nodes.refresh(node);
    }
  }
}
