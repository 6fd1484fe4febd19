import { ascending, descending, inOrder, type Order } from "../../base/order.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { findShortageFor } from "../../ledger/accounts.js";
import { hasRunEnough, mayBeEvicted, mayGoNow } from "../../ledger/evictions.js";
import type { View } from "../../ledger/view.js";
import { type Amounts, addTo, takeFrom } from "../../model/resources/amounts.js";
import { compareShares, sharesOf } from "../../model/resources/share.js";
import { victimClass } from "../../policy/victim-order/victim-order.js";
import { termsOf } from "../member/terms.js";
import { keyOrder } from "../messages/release-messages.js";
import { Lack, withoutSpare } from "./lack.js";
import type { Eviction, NoEviction } from "./plan-preemption.js";
import { unitsForRequiredNode } from "./unit-victims.js";

/**
 * Who has to go for an ask from the only node that it can run on, which is kept for it. Source:
 * C-191, C-195.
 */
export function planOnOnlyNode(view: View, ask: MemberEntry): Eviction | NoEviction {
  const node = ask.claim?.node ?? null;
  if (node === null || findShortageFor(ask) !== undefined) return "no-help";
  if (termsOf(view, ask).refuse(node) !== undefined) return "no-help";
  if (view.profile.choices.gangPreemption) {
    const victims = unitsForRequiredNode(view, ask, node, comingOn(node, ask));
    return typeof victims === "string" ? victims : { ask, node, victims };
  }
  const victims = planForRequiredNode(ask, node, (member) => hasRunEnough(view, member));
  if (victims === undefined) {
    return planForRequiredNode(ask, node) === undefined ? "short" : "later";
  }
  const when = mayGoNow(view, victims);
  if (when === "now") return { ask, node, victims };
  return when === "later" ? "later" : "short";
}

/**
 * Who has to go from a node so that an ask which can run nowhere else fits there: nobody where
 * enough is on its way already, and nobody who can be spared. Decides only. Source: C-194.
 *
 * @param mayGo  absent: all may who stand there
 * @returns undefined where even all who may go are not enough
 */
export function planForRequiredNode(
  ask: MemberEntry,
  node: NodeEntry,
  mayGo: (member: MemberEntry) => boolean = () => true,
): readonly MemberEntry[] | undefined {
  const lack = Lack.on(node, ask, comingOn(node, ask));
  const victims: MemberEntry[] = [];
  for (const candidate of candidatesOn(node, ask)) {
    if (lack.isMet) break;
    if (!mayGo(candidate)) continue;
    victims.push(candidate);
    lack.remove(candidate);
  }
  return lack.isMet ? withoutSpare(victims, [lack], () => lack.isMet) : undefined;
}

/** What will be free on a node, or owed there to others, after all that is under way. */
function comingOn(node: NodeEntry, ask: MemberEntry): Amounts {
  const coming: Amounts = [];
  for (const member of node.members) if (isLeaving(member)) addTo(coming, member.size);
  for (const other of node.claims) {
    if (other !== ask && isOwedRoom(other)) takeFrom(coming, other.size);
  }
  return coming;
}

/** The room of a placeholder that is taken over is not for others. */
function isLeaving({ place, released }: MemberEntry): boolean {
  return place === "allocated" && released !== null && released !== "PLACEHOLDER_REPLACED";
}

/** Others have to go for it, and it cannot run elsewhere either. Source: C-197. */
function isOwedRoom({ claim, shape }: MemberEntry): boolean {
  return claim?.kind === "preemption" && shape.requiredNode !== null;
}

/** Those who may go for an ask, the cheapest first. Source: C-192. */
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
