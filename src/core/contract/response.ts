import type { Millis } from "../base/time.js";
import type { TerminationType } from "../model/application/allocation.js";
import type { MemberName } from "../model/application/claim.js";
import type { ConfigCode } from "../model/config-fault.js";
import type { ApplicationState } from "../model/profile/life-cycle.js";
import type { Resources } from "../model/resources/resources.js";
import type { Request } from "./input.js";
import type { IgnoredCode, RejectionCode } from "./reasons.js";

/** What every message names. */
interface InPartition {
  readonly partitionName: string;
}

/** What every message about an application names. */
interface OfApplication extends InPartition {
  readonly applicationID: string;
  /**
   * The number of its submission: an id that has ended may be used again, and whoever works through
   * the lists passes over what is about an earlier application. Source: L-24.
   */
  readonly submission: number;
}

/** What every message about an ask or allocation names. */
interface OfMember extends OfApplication {
  readonly allocationKey: string;
  /** The number of the ask, and of the allocation that came of it: a key may be used again, too. */
  readonly arrival: number;
}

/** Why something was refused: a code, and a text that starts with it and names everything. */
interface Refusal {
  readonly code: RejectionCode;
  readonly reason: string;
}

/** A configuration is in force. */
export interface AcceptedConfig {
  readonly kind: "acceptedConfig";
  /** That of its text; null where it was given without. */
  readonly checksum: string | null;
}

/** A configuration was refused, and everything is as it was. Source: Q-110. */
export interface RejectedConfig {
  readonly kind: "rejectedConfig";
  readonly code: ConfigCode;
  /** `partitions.0.queues.1` in a file; else the path of a queue, or the name of a partition. */
  readonly path: string;
  readonly reason: string;
}

/** An application was taken. Its state is New; this is not the state Accepted. */
export interface AcceptedApplication extends OfApplication {
  readonly kind: "acceptedApplication";
}

/** An application was refused. It has no number: another of its id may live, and is not meant. */
export interface RejectedApplication extends InPartition, Refusal {
  readonly kind: "rejectedApplication";
  readonly applicationID: string;
}

/** An application changed its state, or its end is told ahead of the change. */
export interface UpdatedApplication extends OfApplication {
  readonly kind: "updatedApplication";
  readonly state: ApplicationState;
  readonly at: Millis;
  /** The name of the event, or the cause. Source: A-10. */
  readonly message: string;
}

/** An ask was placed, a takeover finished, or (modern) a recovered allocation registered. */
export interface NewAllocation extends OfMember {
  readonly kind: "newAllocation";
  readonly nodeID: string;
  readonly resourcePerAlloc: Resources;
  /** Empty: no task group. */
  readonly taskGroupName: string;
  readonly placeholder: boolean;
  readonly originator: boolean;
}

/** An ask or allocation was refused. */
export interface RejectedAllocation extends InPartition, Refusal {
  readonly kind: "rejectedAllocation";
  readonly applicationID: string;
  /** The number of its application's submission; null where there is no such application. */
  readonly submission: number | null;
  readonly allocationKey: string;
}

/** For whom an allocation is preempted, and by which rule. */
export interface Preemption {
  /**
   * - `guarantee`: an ask reclaims the guarantee of its queue.
   * - `required-node`: an ask can run only on this node.
   * - `quota`: the queue is above a maximum that was lowered.
   * - `priority`: an ask of the same queue has a higher priority.
   * - `fair-share`: the queue of an ask is below its fair share.
   * - `degraded-gang`: the gang stayed below its minimum for its grace period.
   */
  readonly rule:
    | "guarantee"
    | "required-node"
    | "quota"
    | "priority"
    | "fair-share"
    | "degraded-gang";
  /** The queue of the ask, or the one that is above its quota. */
  readonly queue: string;
  /** Null: no ask is involved. */
  readonly ask: MemberName | null;
}

/** One allocation or ask that ends. */
export interface Release extends OfMember {
  readonly terminationType: TerminationType;
  readonly message: string;
  /** Absent: it goes for another reason. */
  readonly preemption?: Preemption;
}

/** One message that asks for releases or confirms them; keys ascend. */
export interface ReleasedAllocations {
  readonly kind: "releasedAllocations";
  readonly releases: readonly Release[];
}

/** One message about asks that are dropped or withdrawn; keys ascend. */
export interface ReleasedAllocationAsks {
  readonly kind: "releasedAllocationAsks";
  readonly releases: readonly Release[];
}

/** A node was registered. */
export interface AcceptedNode extends InPartition {
  readonly kind: "acceptedNode";
  readonly nodeID: string;
}

/** A node was refused. */
export interface RejectedNode extends InPartition, Refusal {
  readonly kind: "rejectedNode";
  readonly nodeID: string;
}

/** One message to the shim. */
export type Effect =
  | AcceptedConfig
  | RejectedConfig
  | AcceptedApplication
  | RejectedApplication
  | UpdatedApplication
  | NewAllocation
  | RejectedAllocation
  | ReleasedAllocations
  | ReleasedAllocationAsks
  | AcceptedNode
  | RejectedNode;

/** A request that changed nothing and gets no message. Source: S-53. */
export interface Ignored {
  /** The caller's own object, as it was given. */
  readonly request: Request;
  readonly code: IgnoredCode;
}

/** What the shim has to do, in lists that stand in the order of its work. Source: S-36. */
export interface UpdateResponse {
  readonly acceptedConfigs: readonly AcceptedConfig[];
  readonly rejectedConfigs: readonly RejectedConfig[];
  readonly acceptedNodes: readonly AcceptedNode[];
  readonly rejectedNodes: readonly RejectedNode[];
  readonly acceptedApplications: readonly AcceptedApplication[];
  readonly rejectedApplications: readonly RejectedApplication[];
  readonly rejectedAllocations: readonly RejectedAllocation[];
  readonly newAllocations: readonly NewAllocation[];
  readonly releasedAllocationAsks: readonly Release[];
  readonly releasedAllocations: readonly Release[];
  readonly updatedApplications: readonly UpdatedApplication[];
  /** The very same objects in the order in which they happened. */
  readonly effects: readonly Effect[];
  readonly ignored: readonly Ignored[];
  /** The budget ran out: call again without waiting. */
  readonly more: boolean;
  /** When the next timer is due; null when there is none. */
  readonly wakeAt: Millis | null;
}
