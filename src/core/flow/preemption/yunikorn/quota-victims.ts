import { ascending, descending, inOrder, type Order } from "../../../base/order.js";
import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import { mayBeEvicted } from "../../../ledger/evictions.js";
import { type Amounts, shift } from "../../../model/resources/amounts.js";
import { type QuotaAmounts, sharesOf } from "../../../model/resources/share.js";
import { victimClass } from "../../../policy/victim-order/victim-order.js";
import { keyOrder } from "../../messages/release-messages.js";

/** Selects a leaf's victims in order, skipping those larger than the remaining amount to free. */
export function pickVictims(leaf: QueueEntry, amount: QuotaAmounts): readonly MemberEntry[] {
  const left = [...amount];
  return candidatesIn(leaf, amount).filter(({ size: { types, amounts } }) => {
    const rest = types.map(
      (type, i) => (left[type] ?? Number.POSITIVE_INFINITY) - (amounts[i] ?? 0),
    );
    if (rest.some((each) => each < 0)) return false;
    types.forEach((type, i) => {
      left[type] = rest[i];
    });
    return true;
  });
}

function candidatesIn(leaf: QueueEntry, amount: QuotaAmounts): readonly MemberEntry[] {
  return [...leaf.applications]
    .flatMap(({ members }) => [...members.values()])
    .filter(
      (member) =>
        mayBeEvicted(member) && member.size.types.some((type) => amount[type] !== undefined),
    )
    .sort(victimOrder(leaf, amount));
}

const hour = 3_600_000;

/**
 * Ordinary allocations go first, then those without `allowPreemptSelf`, then originators. Ties go
 * to the best match of resource types, the lowest priority, the latest hour, the smallest size and
 * the key.
 */
function victimOrder({ max }: QueueEntry, amount: QuotaAmounts): Order<MemberEntry> {
  const isWanted = (type: number) => amount[type] !== undefined;
  return inOrder(
    ascending(({ shape }) => victimClass(shape)),
    descending(({ size: { types } }) =>
      Math.floor((100 * types.filter(isWanted).length) / types.length),
    ),
    ascending(({ shape }) => shape.priority),
    descending(({ shape }) => Math.floor(shape.createdAt / hour)),
    ascending(({ size }) => {
      const wanted: Amounts = [];
      size.types.forEach((type, i) => {
        if (isWanted(type)) shift(wanted, type, size.amounts[i] ?? 0);
      });
      return sharesOf(wanted, max)[0] ?? 0;
    }),
    keyOrder,
  );
}
