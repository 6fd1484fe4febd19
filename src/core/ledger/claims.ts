import type { ClaimTarget } from "../index/asks/claim-target.js";
import type { ClaimEntry, MemberEntry, NodeEntry } from "../index/entries.js";
import { couldHold } from "../index/nodes/capacity.js";
import { claiming, moveMember, pending } from "./bookkeeping.js";
import { allocationsIn } from "./evictions.js";
import type { View } from "./view.js";

/**
 * Keeps capacity for an ask until it is placed or the claim ends.
 *
 * @param releases  the victims or the placeholder whose release the ask waits for
 */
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
 * Makes an ask plainly pending again, and frees the capacity that was kept for it. Requested
 * releases still await their confirmation.
 */
export function endClaim({ ask }: ClaimEntry): void {
  moveMember(ask, pending);
}

/**
 * Ends an expired reservation of a node. The ask may reserve again only after the reservation
 * delay, so other asks go first meanwhile.
 */
export function giveUpClaim(view: View, claim: ClaimEntry): void {
  claim.ask.gaveUpAt = view.now;
  endClaim(claim);
}

/** Ends the reservations on a node of the asks that can no longer fit it. */
export function endUselessClaims(node: NodeEntry): void {
  for (const { claim, size } of [...node.claims]) {
    if (claim !== null && !couldHold(node, size)) endClaim(claim);
  }
}

/** Gives up the nominated nodes of some asks. */
export function endNominations(asks: Iterable<MemberEntry>): void {
  for (const { claim } of asks) if (claim?.kind === "nomination") endClaim(claim);
}
