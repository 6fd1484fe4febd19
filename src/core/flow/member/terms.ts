import type { Conditions, Replaced } from "../../contract/host.js";
import { type Heeds, heedsNobody } from "../../index/door.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { askedMember, sitesOf } from "../../index/sites.js";
import { nodeRow } from "../../ledger/rows.js";
import type { View } from "../../ledger/view.js";

/** What the host says of one ask, for every node that is looked at until somebody is placed. */
export interface Terms {
  /** Asks with equal keys fare alike; empty: no conditions. Undefined: each fares for itself. */
  readonly key: string | undefined;
  /** Who may turn a refusal by being placed. */
  readonly heeds: Heeds;
  /** The host gave a requeue hint, as it does for pod affinity and topology spread. */
  readonly hasAffinity: boolean;
  /** Why it may not stand on a node. */
  readonly refuse: (node: NodeEntry) => string | undefined;
  /** Why a node that has no room yet may not be kept for it. Source: C-57. */
  readonly refuseToKeep: (node: NodeEntry) => string | undefined;
  /** How well a node suits it, best first; undefined: they are all the same. */
  readonly score: ((node: NodeEntry) => number) | undefined;
}

/** No conditions. */
export const anyNode: Terms = {
  key: "",
  heeds: heedsNobody,
  hasAffinity: false,
  refuse: () => undefined,
  refuseToKeep: () => undefined,
  score: undefined,
};

/**
 * The host's placement conditions for an ask; without callbacks there are none. Source: C-88.
 *
 * @param replaced  the placeholder that it is to take over; null: it takes new room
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

/** Whether the host says anything about where members may stand. */
export function hasHostSay({ host }: View): boolean {
  return host.predicate !== undefined || host.conditionsOf !== undefined;
}

/** Whoever any of these heed. */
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
