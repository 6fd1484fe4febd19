// A queue loses work only while it borrows, so a set of victims can be legal in one order and not in
// another. One that borrows 3 GPUs can lose a task of 2 and then one of 4, but not the reverse.

import { ascending } from "../../../base/order.js";
import { totalOf } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { amountIn, type Sum } from "../../../model/resources/amounts.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { maxSetsOnNode } from "./tuning.js";
import { surplusAround } from "./victim-cost.js";
import type { VictimSet } from "./victim-set.js";

/**
 * The orders in which to try subsets of some candidates. Only the last victim may take a queue below
 * its guarantee, so the largest come last. A gang's minimum is judged without the queue's surplus
 * members and becomes safe sooner: a queue that borrows 6 GPUs, 4 of them for surplus members, can
 * lose a gang of 2 and then a task of 2. So a second order puts all gangs before the tasks, and a
 * third only the gangs at their minimum, because a surplus member is judged like a task.
 */
export function listEvictionOrders(
  victims: VictimSet,
  members: readonly MemberEntry[],
): MemberEntry[][] {
  const { types } = victims.rules;
  const { total, root } = victims.transaction.partition;
  const shares = new Map(
    members.map((member) => {
      const { size } = victims.unitOf(member) ?? member;
      return [
        member,
        shareOf({ types, amounts: types.map((type) => amountIn(size, type)) }, total),
      ];
    }),
  );
  const bySize = [...members].sort(ascending((member) => shares.get(member) ?? 0));
  if (root.surplusGangs.size === 0) return [bySize];
  const orders = [bySize];
  for (const lastFrom of [Number.POSITIVE_INFINITY, 1]) {
    const order = [...bySize].sort(
      ascending((member) => Number(surplusAround(member) >= lastFrom)),
    );
    if (orders.every((other) => other.some((member, i) => member !== order[i]))) orders.push(order);
  }
  return orders;
}

/**
 * Some candidates of a node that free a size there, in an order in which each may be evicted. It is
 * a depth-first search that counts only capacity, and leaves the set of victims unchanged.
 */
export function findLegalOrder(
  victims: VictimSet,
  node: NodeEntry,
  size: Sum,
  candidates: readonly MemberEntry[],
): MemberEntry[] | undefined {
  const { transaction } = victims;
  const lacking = (type: number): number => amountIn(size, type) - freeOn(node, type);
  let setsLeft = maxSetsOnNode;
  const search = (members: readonly MemberEntry[]): MemberEntry[] | undefined => {
    const types = size.types.filter((type) => lacking(type) > 0);
    if (types.length === 0) return [];
    const useful = members.filter((member) =>
      types.some((type) => amountIn(member.size, type) > 0),
    );
    const tried = new Set<string>();
    for (const [i, member] of useful.entries()) {
      const { queue, gangState } = member.app;
      const kind = `${queue.path} ${member.size.key} ${surplusAround(member)} ${gangState?.live}`;
      if (tried.has(kind)) continue;
      tried.add(kind);
      const most = totalOf(useful.slice(i));
      if (types.some((type) => amountIn(most, type) < lacking(type)) || setsLeft-- <= 0) break;
      const unit = victims.unitOf(member);
      if (unit === undefined) continue;
      const checkpoint = transaction.checkpoint();
      victims.evict(unit);
      const rest = search(useful.slice(i + 1));
      transaction.rollback(checkpoint);
      if (rest !== undefined) return [member, ...rest];
    }
    return undefined;
  };
  const checkpoint = transaction.checkpoint();
  transaction.deferred?.applyOn(node);
  let found: MemberEntry[] | undefined;
  for (const order of listEvictionOrders(victims, candidates)) found ??= search(order);
  transaction.rollback(checkpoint);
  return found;
}
