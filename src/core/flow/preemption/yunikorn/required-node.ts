import { ascending, descending, inOrder, type Order } from "../../../base/order.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { fitsOn } from "../../../index/nodes/capacity.js";
import { hasRunEnough, mayBeEvicted, whenEvictable } from "../../../ledger/evictions.js";
import { tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import type { NoEviction } from "../../../model/obstacle.js";
import { type Amounts, addTo, listOf } from "../../../model/resources/amounts.js";
import { compareShares, sharesOf } from "../../../model/resources/share.js";
import { victimClass } from "../../../policy/victim-order/victim-order.js";
import { keyOrder } from "../../messages/release-messages.js";
import { freeingOn } from "../freeing-capacity.js";
import { neededVictims } from "./victims.js";

/** The victims for a required-node ask, within the eviction limits. */
export function victimsForRequiredNode(
  view: View,
  ask: MemberEntry,
  node: NodeEntry,
): readonly MemberEntry[] | NoEviction {
  const victims = planOnNode(ask, node, (member) => hasRunEnough(view, member));
  if (victims === undefined) {
    return planOnNode(ask, node) === undefined ? "short" : "later";
  }
  const when = whenEvictable(view, victims);
  if (when === "now") return victims;
  return when === "later" ? "later" : "short";
}

/**
 * Plans a minimal set of victims for a required-node ask; empty if enough is already terminating.
 *
 * @returns undefined if all candidates do not suffice
 */
export function planOnNode(
  ask: MemberEntry,
  node: NodeEntry,
  mayEvict: (member: MemberEntry) => boolean = () => true,
): readonly MemberEntry[] | undefined {
  return tentatively(ask.app.partition, (transaction) => {
    transaction.charge(node.allocated, listOf(freeingOn(node, ask)), -1);
    const fits = (): boolean => fitsOn(node, ask.size);
    const victims: MemberEntry[] = [];
    for (const candidate of candidatesOn(node, ask)) {
      if (fits()) break;
      if (!mayEvict(candidate)) continue;
      victims.push(candidate);
      transaction.countUsage(candidate, -1);
    }
    return fits() ? neededVictims(transaction, victims, fits) : undefined;
  });
}

function candidatesOn(node: NodeEntry, ask: MemberEntry): readonly MemberEntry[] {
  return [...node.members]
    .filter((member) => mayBeEvicted(member) && member.shape.priority <= ask.shape.priority)
    .sort(victimOrder(node));
}

function victimOrder({ total }: NodeEntry): Order<MemberEntry> {
  const shares = ({ size }: MemberEntry) => {
    const amounts: Amounts = [];
    addTo(amounts, size);
    return sharesOf(amounts, total);
  };
  return inOrder(
    ascending(({ shape }) => victimClass(shape)),
    ascending(({ shape }) => shape.priority),
    descending(({ shape }) => shape.createdAt),
    (a, b) => compareShares(shares(a), shares(b)),
    keyOrder,
  );
}
