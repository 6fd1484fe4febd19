import type { Millis } from "../../base/time.js";
import type { NodeID } from "../node/node.js";

/** One ask or allocation of a partition: keys are unique only within an application. */
export interface MemberName {
  readonly applicationID: string;
  readonly allocationKey: string;
}

/**
 * Why room is kept: no node had any (reservation), a placeholder makes way for its member
 * (takeover), or others were told to go (preemption).
 */
export type ClaimKind = "reservation" | "takeover" | "preemption";

/** Room that is kept for an ask, and the releases to be confirmed before it moves in. */
export interface Claim {
  readonly kind: ClaimKind;
  /** Where the ask will go; null where that is decided at the confirmation. */
  readonly nodeID: NodeID | null;
  /** The node counts the ask already, beside the placeholder that it takes over. Source: G-36. */
  readonly counted: boolean;
  /** The allocations that have yet to go. */
  readonly releases: readonly MemberName[];
  readonly madeAt: Millis;
  /** It holds only the size of its ask, and the node stays open to other work. Source: B-12. */
  readonly nominated?: true;
}
