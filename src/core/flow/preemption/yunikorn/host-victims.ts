import type { MemberEntry } from "../../../index/entries.js";
import { askedMember } from "../../../index/nodes/sites.js";
import { nodeRow } from "../../../ledger/rows.js";
import { Transaction } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { anyNode, nodeFilterOf } from "../../member/node-filter.js";
import type { NodeVictims } from "./victims.js";

/** Whether the host's callbacks constrain this ask. */
export function isHostConstrained(view: View, ask: MemberEntry): boolean {
  return view.host.preemptionPredicate !== undefined || nodeFilterOf(view, ask) !== anyNode;
}

/** Adds the victims that the host needs to accept an ask; undefined if none suffice. */
export function extendForHost(
  view: View,
  ask: MemberEntry,
  target: NodeVictims,
): NodeVictims | undefined {
  const { preemptionPredicate } = view.host;
  if (preemptionPredicate === undefined) return emptyUntilAccepted(view, ask, target);
  const all = [...target.victims, ...target.spare];
  const last = preemptionPredicate(
    askedMember(ask),
    nodeRow(view.names, target.node),
    all.map(askedMember),
    target.victims.length - 1,
  );
  return last === null ? undefined : accepted(target, all, last + 1);
}

/** Tentatively removes one victim after another until the node filter passes. */
function emptyUntilAccepted(
  view: View,
  ask: MemberEntry,
  target: NodeVictims,
): NodeVictims | undefined {
  const { node, victims } = target;
  const all = [...victims, ...target.spare];
  const transaction = new Transaction(ask.app.partition);
  for (const victim of victims) transaction.evict(victim);
  const isRefused = () => nodeFilterOf(view, ask).refuse(node) !== undefined;
  let count = victims.length;
  let refused = isRefused();
  for (const member of target.spare) {
    if (!refused) break;
    transaction.evict(member);
    count += 1;
    refused = isRefused();
  }
  transaction.rollback();
  return refused ? undefined : accepted(target, all, count);
}

function accepted({ node }: NodeVictims, all: readonly MemberEntry[], count: number): NodeVictims {
  return { node, victims: all.slice(0, count), spare: all.slice(count), isHostAccepted: true };
}
