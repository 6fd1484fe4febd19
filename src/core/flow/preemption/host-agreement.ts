import type { MemberEntry } from "../../index/entries.js";
import { askedMember } from "../../index/sites.js";
import { nodeRow } from "../../ledger/rows.js";
import { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { anyNode, termsOf } from "../member/terms.js";
import type { Site } from "./find-site.js";

/** Whether the host's callbacks constrain this ask. */
export function hasSay(view: View, ask: MemberEntry): boolean {
  return view.host.preemptionPredicate !== undefined || termsOf(view, ask) !== anyNode;
}

/**
 * Adds the victims that the host needs to accept an ask; undefined if none suffice. Source: C-90,
 * C-176.
 */
export function agreeWithHost(view: View, ask: MemberEntry, site: Site): Site | undefined {
  const { preemptionPredicate } = view.host;
  if (preemptionPredicate === undefined) return emptyUntilAccepted(view, ask, site);
  const all = [...site.victims, ...site.spare];
  const last = preemptionPredicate(
    askedMember(ask),
    nodeRow(view.names, site.node),
    all.map(askedMember),
    site.victims.length - 1,
  );
  return last === null ? undefined : agreed(site, all, last + 1);
}

/** Tentatively removes one victim after another until the node filter passes. */
function emptyUntilAccepted(view: View, ask: MemberEntry, site: Site): Site | undefined {
  const { node, victims } = site;
  const all = [...victims, ...site.spare];
  const transaction = new Transaction(ask.app.partition);
  for (const victim of victims) transaction.evict(victim);
  const isRefused = () => termsOf(view, ask).refuse(node) !== undefined;
  let count = victims.length;
  let refused = isRefused();
  for (const member of site.spare) {
    if (!refused) break;
    transaction.evict(member);
    count += 1;
    refused = isRefused();
  }
  transaction.rollback();
  return refused ? undefined : agreed(site, all, count);
}

function agreed({ node }: Site, all: readonly MemberEntry[], count: number): Site {
  return { node, victims: all.slice(0, count), spare: all.slice(count), isAgreed: true };
}
