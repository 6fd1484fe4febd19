import type { Conditions, Replaced } from "../../contract/host.js";
import { type Heeds, heedsNobody } from "../../index/door.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { askedMember, sitesOf } from "../../index/sites.js";
import { nodeRow } from "../../ledger/rows.js";
import type { View } from "../../ledger/view.js";

/** An ask's node filter and score, valid until the next placement. */
export interface Terms {
  /** Asks with equal keys get equal results. Empty: no filter. Undefined: not shareable. */
  readonly key: string | undefined;
  /** Requeue hint: the placements that could change a rejection. */
  readonly heeds: Heeds;
  /** The host gave a requeue hint, as it does for pod affinity and topology spread. */
  readonly hasAffinity: boolean;
  /** Why the ask cannot run on a node. */
  readonly refuse: (node: NodeEntry) => string | undefined;
  /** Why the ask cannot reserve a node. Source: C-57. */
  readonly refuseToKeep: (node: NodeEntry) => string | undefined;
  /** Higher is better; undefined if all nodes are equal. */
  readonly score: ((node: NodeEntry) => number) | undefined;
}

/** The filter that accepts every node. */
export const anyNode: Terms = {
  key: "",
  heeds: heedsNobody,
  hasAffinity: false,
  refuse: () => undefined,
  refuseToKeep: () => undefined,
  score: undefined,
};

/**
 * Combines the host's callbacks into an ask's node filter. Source: C-88.
 *
 * @param replaced  the placeholder that the ask would replace, if any
 */
export function termsOf(view: View, ask: MemberEntry, replaced: MemberEntry | null = null): Terms {
  const { predicate, conditionsOf } = view.host;
  const conditions = conditionsOf?.(
    askedMember(ask),
    sitesOf(ask.app.partition),
    replacedBy(replaced),
  );
  const terms = conditions == null ? anyNode : termsBy(conditions);
  if (predicate === undefined) return terms;
  const answerFor = (node: NodeEntry, allocate: boolean) => {
    const answer = predicate(askedMember(ask), nodeRow(view.names, node), allocate);
    return answer === true ? terms.refuse(node) : answer;
  };
  return {
    ...terms,
    key: undefined,
    heeds: () => true,
    refuse: (node) => answerFor(node, node !== replaced?.node),
    refuseToKeep: (node) => answerFor(node, false),
  };
}

/** Whether the host filters or scores nodes. */
export function hasHostSay({ host }: View): boolean {
  return host.predicate !== undefined || host.conditionsOf !== undefined;
}

/** The union of several requeue hints. */
export function anyOf(refusals: readonly { readonly heeds: Heeds }[]): Heeds {
  return (placed) => refusals.some(({ heeds }) => heeds(placed));
}

function replacedBy(placeholder: MemberEntry | null): Replaced | null {
  if (placeholder === null || placeholder.node === null) return null;
  return { member: askedMember(placeholder), site: placeholder.node.site };
}

function termsBy({ key, heeds, refuse, score }: Conditions): Terms {
  return {
    key,
    heeds: heeds === undefined ? heedsNobody : (member) => heeds(askedMember(member)),
    hasAffinity: heeds !== undefined,
    refuse: ({ site }) => refuse(site),
    refuseToKeep: ({ site }) => refuse(site),
    score: score === undefined ? undefined : ({ site }) => score(site),
  };
}
