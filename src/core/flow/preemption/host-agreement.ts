import type { MemberEntry } from "../../index/entries.js";
import { askedMember } from "../../index/sites.js";
import { nodeRow } from "../../ledger/rows.js";
import { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { anyNode, termsOf } from "../member/terms.js";
import type { Site } from "./find-site.js";

/** Whether it makes a difference to the host on which node an ask stands, and with whom. */
export function hasSay(view: View, ask: MemberEntry): boolean {
  return view.host.preemptionPredicate !== undefined || termsOf(view, ask) !== anyNode;
}

/**
 * A site with all who have to go for the host to accept an ask there; undefined: it never does.
 * Source: C-90, C-176.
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

/** Shows the host the node without them, one more each time it refuses. */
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
