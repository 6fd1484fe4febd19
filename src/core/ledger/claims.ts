import type { ClaimTarget } from "../index/asks/claim-target.js";
import type { ClaimEntry, MemberEntry, NodeEntry } from "../index/entries.js";
import { couldHold } from "../index/nodes/capacity.js";
import { claiming, moveMember, pending } from "./bookkeeping.js";
import { allocationsIn } from "./evictions.js";
import type { View } from "./view.js";

/** Holds capacity for an ask until it is placed or the claim ends. Source: S-47. */
export function makeClaim(
  view: View,
  target: ClaimTarget<NodeEntry> & { readonly ask: MemberEntry },
  releases: readonly MemberEntry[] = [],
): void {
  // A spread that adds fields gives each object its own hidden class in V8, which is far slower.
  moveMember(
    target.ask,
    claiming(Object.assign({}, target, { releases: allocationsIn(releases), madeAt: view.now })),
  );
}

/**
 * Makes an ask plainly pending again and frees its held capacity. Requested releases still await
 * their confirmation. Source: G-47.
 */
export function endClaim({ ask }: ClaimEntry): void {
  moveMember(ask, pending);
}

/** Ends an expired reservation. Other asks then have precedence for a while. Source: C-64. */
export function giveUpClaim(view: View, claim: ClaimEntry): void {
  claim.ask.gaveUpAt = view.now;
  endClaim(claim);
}

/** Ends the reservations of asks that can no longer fit the node. Source: C-69. */
export function endUselessClaims(node: NodeEntry): void {
  for (const { claim, size } of [...node.claims]) {
    if (claim !== null && !couldHold(node, size)) endClaim(claim);
  }
}

/** Gives up the nominated nodes of some asks. */
export function endNominations(asks: Iterable<MemberEntry>): void {
  for (const { claim } of asks) if (claim?.kind === "nomination") endClaim(claim);
}
