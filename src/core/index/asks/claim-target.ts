import { must } from "../../base/fail.js";
import type { Claim, ClaimKind } from "../../model/application/claim.js";

/** The kind of a claim and its node. */
export type ClaimTarget<N> =
  /** The node takes no other ask until this one fits. */
  | { readonly kind: "reservation"; readonly node: N }
  /** The node takes no other ask while this ask's victims stop there. */
  | { readonly kind: "preemption"; readonly node: N }
  /**
   * The ask has preempted. Its size is set aside on the node and in its quotas, and the node stays
   * open.
   */
  | { readonly kind: "nomination"; readonly node: N }
  /** The ask replaces a placeholder. Without a node, one is chosen at the confirmation. */
  | {
      readonly kind: "replacement";
      readonly node: N | null;
      /** The node is not the placeholder's, so its usage already includes the ask. */
      readonly counted: boolean;
    };

/** Whether a claim closes its node to other asks. */
export function closesNode({ kind }: ClaimTarget<unknown>): boolean {
  return kind === "reservation" || kind === "preemption";
}

/** Whether an ask has preempted and waits for its victims. */
export function awaitsVictims(claim: ClaimTarget<unknown> | null): boolean {
  return claim?.kind === "preemption" || claim?.kind === "nomination";
}

/** Whether the usage of a claim's node includes the ask. */
export function holdsAmount(claim: ClaimTarget<unknown> | null): boolean {
  return claim?.kind === "nomination" || (claim?.kind === "replacement" && claim.counted);
}

/** The kind in the stored form, where a flag tells a nomination from a preemption. */
export const storedClaimKinds: Readonly<Record<ClaimTarget<unknown>["kind"], ClaimKind>> = {
  reservation: "reservation",
  preemption: "preemption",
  nomination: "preemption",
  replacement: "takeover",
};

/** Converts a stored claim. `node` is the entry of the node that the claim names, if any. */
export function decodeClaim<N>(
  { kind, counted, nominated }: Claim,
  node: N | undefined,
): ClaimTarget<N> {
  if (kind === "takeover") return { kind: "replacement", node: node ?? null, counted };
  return { kind: nominated ? "nomination" : kind, node: must(node, "a claim has its node") };
}
