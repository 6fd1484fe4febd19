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

/** Identifies one ask or allocation, by its partition, application and key. */
export interface NamedMember extends MemberName {
  readonly partitionName: string;
}

/** A member that is placed only with the change, or earlier. */
export interface PlacedMember extends NamedMember {
  /** The node on which the member is placed with the change. */
  readonly nodeID: NodeID;
  /** When the member is placed with the change, in ms. */
  readonly at: Millis;
}

/** A member that the change delays. */
export interface DelayedMember extends NamedMember {
  /**
   * When the member is placed with the change, in ms; null if it is not placed within the simulated
   * time or the forecast.
   */
  readonly at: Millis | null;
  /** When the member is placed without the change, in ms. */
  readonly otherwiseAt: Millis;
}

/** The effects of a change, compared with no change. */
export interface Outcome {
  /** The members that are placed only with the change, or earlier, in the order of placement. */
  readonly placed: readonly PlacedMember[];
  /**
   * The members that are placed later with the change, or not at all. If the change removes, drains
   * or updates a node, this is forecast from learned run times.
   */
  readonly delayed: readonly DelayedMember[];
  /**
   * Allocations lost to preemption, a timeout, or the removal of their node or application.
   * Replaced placeholders are not listed. The evictions of a later window are forecast.
   */
  readonly evicted: readonly Release[];
  /** The configurations, nodes, applications and asks that the core rejects. */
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
