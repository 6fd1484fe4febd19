import type { ClaimEntry, MemberEntry, NodeEntry } from "../index/entries.js";
import { couldHold } from "../index/scarcity.js";
import { claiming, moveMember, pending } from "./bookkeeping.js";
import type { View } from "./view.js";

/** Keeps room for an ask until it moves in or its claim is ended. Source: S-47. */
export function makeClaim(
  view: View,
  { kind, ask, node, counted, nominated = false }: Omit<ClaimEntry, "releases" | "madeAt">,
  releases: readonly MemberEntry[] = [],
): void {
  const { now: madeAt } = view;
  moveMember(
    ask,
    claiming({ kind, ask, node, counted, nominated, releases: [...releases], madeAt }),
  );
}

/**
 * Ends the claim of an ask, whoever ends it: the ask is pending again, what was kept for it is
 * free, and those who were told to go wait for their confirmation alone. Source: G-47.
 */
export function endClaim({ ask }: ClaimEntry): void {
  moveMember(ask, pending);
}

/** Ends a claim that has lasted too long: others go first for a while. Source: C-64. */
export function giveUpClaim(view: View, claim: ClaimEntry): void {
  claim.ask.gaveUpAt = view.now;
  endClaim(claim);
}

/**
 * Ends the claims of those who are larger than all that a node has: it would be kept in vain.
 * Source: C-69.
 */
export function endVainClaims(node: NodeEntry): void {
  for (const { claim, size } of [...node.claims]) {
    if (claim !== null && !couldHold(node, size)) endClaim(claim);
  }
}

/** Gives up the nominated nodes of some asks. */
export function endNominations(asks: Iterable<MemberEntry>): void {
  for (const { claim } of asks) if (claim?.nominated) endClaim(claim);
}
