import type { Millis } from "../../core/base/time.js";
import type {
  Ignored,
  RejectedAllocation,
  RejectedApplication,
  RejectedConfig,
  RejectedNode,
  Release,
} from "../../core/contract/response.js";
import type { MemberName } from "../../core/model/application/claim.js";
import type { NodeID } from "../../core/model/node/node.js";
import type { Explanation } from "../explain/explanation.js";
import type { WaitingAsk } from "../obstacles.js";

/** One member, as a shim names it. */
export interface NamedMember extends MemberName {
  readonly partitionName: string;
}

/** A member that is placed only with the change, or earlier. */
export interface PlacedMember extends NamedMember {
  readonly nodeID: NodeID;
  readonly at: Millis;
}

/** A member that the change delays. */
export interface DelayedMember extends NamedMember {
  /** Null: not within the simulated time, or the forecast. */
  readonly at: Millis | null;
  readonly otherwiseAt: Millis;
}

/** The effects of a change, compared with no change. */
export interface Outcome {
  /** In the order in which they are placed. */
  readonly placed: readonly PlacedMember[];
  /** If the change removes, drains or updates a node, this is forecast from learned run times. */
  readonly delayed: readonly DelayedMember[];
  /**
   * Allocations lost to preemption, a timeout, or the removal of their node or application.
   * Replaced placeholders are not listed. The evictions of a later window are forecast.
   */
  readonly evicted: readonly Release[];
  readonly refused: readonly (
    | RejectedConfig
    | RejectedNode
    | RejectedApplication
    | RejectedAllocation
  )[];
  /** Requests that change nothing. */
  readonly ignored: readonly Ignored[];
  /**
   * One pending ask, with its reason, for each application that the requests add asks to, or that
   * a change of nodes delays or makes infeasible.
   */
  readonly waiting: readonly WaitingAsk[];
  /** The answers to `Proposal.explain`, for subjects that are still pending. */
  readonly explanations: readonly Explanation[];
}
