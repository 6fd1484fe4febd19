import type { Millis } from "../../base/time.js";
import type { NodeID } from "../node/node.js";

/** One ask or allocation of a partition: keys are unique only within an application. */
export interface MemberName {
  /** The application of the member. */
  readonly applicationID: string;
  /** The key of the member within that application. */
  readonly allocationKey: string;
}

/**
 * Why capacity is held for an ask: a node reservation, a placeholder replacement (`takeover`) or a
 * preemption.
 */
export type ClaimKind = "reservation" | "takeover" | "preemption";

/** Capacity held for an ask, and the releases that must be confirmed before it is placed. */
export interface Claim {
  readonly kind: ClaimKind;
  /** The target node; null if it is chosen on confirmation. */
  readonly nodeID: NodeID | null;
  /** Whether the node's usage already includes the ask. */
  readonly counted: boolean;
  /** The unconfirmed releases. */
  readonly releases: readonly MemberName[];
  /** When the claim was made, in ms. */
  readonly madeAt: Millis;
  /** It holds only the size of its ask, and the node stays open to other work. */
  readonly nominated?: true;
}
