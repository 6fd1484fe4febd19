import { ascending, descending, inOrder, type Order } from "../../base/order.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { fitsOn } from "../../index/nodes/capacity.js";
import { isAwaited } from "../../index/reservations/expected-ends.js";
import { hasRunEnough, mayBeEvicted, whenEvictable } from "../../ledger/evictions.js";
import { findShortageFor } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { type Amounts, addTo, listOf, takeFrom } from "../../model/resources/amounts.js";
import { compareShares, sharesOf } from "../../model/resources/share.js";
import { victimClass } from "../../policy/victim-order/victim-order.js";
import { nodeFilterOf } from "../member/node-filter.js";
import { keyOrder } from "../messages/release-messages.js";
import type { Eviction, NoEviction } from "./eviction.js";
import { unitsForRequiredNode } from "./gang/unit-victims.js";
import { neededVictims } from "./per-ask/victims.js";

/** Plans the preemption for a required-node ask on its reserved node. Source: C-191, C-195. */
export function planRequiredNodeEviction(view: View, ask: MemberEntry): Eviction | NoEviction {
  const node = ask.claim?.node ?? null;
  if (node === null || findShortageFor(ask) !== undefined) return "no-help";
  if (nodeFilterOf(view, ask).refuse(node) !== undefined) return "no-help";
  if (view.profile.choices.gangPreemption) {
    const victims = unitsForRequiredNode(
      view,
      ask,
      node,
      freeingOn(node, ask, (member) => isAwaited(member, view.now)),
    );
    return typeof victims === "string" ? victims : { ask, node, victims };
  }
  const victims = planForRequiredNode(ask, node, (member) => hasRunEnough(view, member));
  if (victims === undefined) {
    return planForRequiredNode(ask, node) === undefined ? "short" : "later";
  }
  const when = whenEvictable(view, victims);
  if (when === "now") return { ask, node, victims };
  return when === "later" ? "later" : "short";
}

/**
 * Plans a minimal set of victims for a required-node ask; empty if enough is already terminating.
 * Source: C-194.
 *
 * @param mayEvict  filters the candidates; default: all on the node
 * @returns undefined if all candidates do not suffice
 */
export function planForRequiredNode(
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

/** The capacity being freed on a node, less what is held for other preemptors. */
function freeingOn(node: NodeEntry, ask: MemberEntry, isFreed = isLeaving): Amounts {
  const freeing: Amounts = [];
  for (const member of node.members) if (isFreed(member)) addTo(freeing, member.size);
  for (const other of node.claims) {
    if (other !== ask && isRequiredNodePreemptor(other)) takeFrom(freeing, other.size);
  }
  return freeing;
}

/** A replaced placeholder's capacity is not available to other asks. */
function isLeaving({ status, released }: MemberEntry): boolean {
  return status === "allocated" && released !== null && released !== "PLACEHOLDER_REPLACED";
}

/** Whether the claim belongs to another required-node preemptor. Source: C-197. */
function isRequiredNodePreemptor({ claim, shape }: MemberEntry): boolean {
  return claim?.kind === "preemption" && shape.requiredNode !== null;
}

/** The victim candidates, cheapest first. Source: C-192. */
function candidatesOn(node: NodeEntry, ask: MemberEntry): readonly MemberEntry[] {
  return [...node.members]
    .filter((member) => mayBeEvicted(member) && member.shape.priority <= ask.shape.priority)
    .sort(victimOrder(node));
}

/** Source: C-193. */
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
