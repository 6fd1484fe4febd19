// The types of the messages that a shim sends in Apache YuniKorn's scheduler interface. They are
// that interface's protobuf messages as JSON, with its field names. `RequestEnvelope`, at the end,
// is a whole message, and the other types are its parts.
//
// For example, this message asks for one GPU:
//
// { call: "allocation", message: { rmID: "rm", allocations: [{
//     applicationID: "train", allocationKey: "worker-0",
//     resourcePerAlloc: { resources: { gpu: { value: "1" } } } }] } }

import type { NodeAction } from "../core/contract/input.js";
import type { TerminationType } from "../core/model/application/allocation.js";
import type { PreemptionPolicy } from "../core/model/application/ask.js";
import type { GangSpec } from "../core/model/application/gang.js";

/** An int64, which protobuf JSON encodes as a string. */
export type Int64 = string;

/** Amounts by resource type, in whole base units, such as bytes and thousandths of a core. */
export interface Resource {
  /** The amount of each resource type, such as `{ memory: { value: "1024" } }`. */
  readonly resources: Readonly<Record<string, { readonly value: Int64 }>>;
}

/** Submits an application. */
export interface AddApplicationRequest {
  /** The id that later messages use for the application. */
  readonly applicationID: string;
  /** The queue that it asks for. The placement rules decide. */
  readonly queueName?: string;
  /** Its partition. Default: `default`. */
  readonly partitionName?: string;
  /** The user that submits it, and that user's groups. */
  readonly ugi: { readonly user: string; readonly groups?: readonly string[] };
  /** Free key-value data, which placement rules can read. */
  readonly tags?: Readonly<Record<string, string>>;
  /** How long placeholders may hold capacity that no member uses, in ms. */
  readonly executionTimeoutMilliSeconds?: Int64;
  /** The total resources of a gang's placeholders. */
  readonly placeholderAsk?: Resource;
  /**
   * What follows a placeholder timeout: `Hard` fails the application, and `Soft` lets it continue
   * without a gang.
   */
  readonly gangSchedulingStyle?: string;
  /** How long it may wait for its first allocation, in ms. An extension that YuniKorn lacks. */
  readonly startDeadlineMilliSeconds?: Int64;
  /** The task groups that must start together. An extension that YuniKorn lacks. */
  readonly gang?: GangSpec;
  /** How long it runs at most, in ms. An extension that YuniKorn lacks. */
  readonly runTimeLimitMs?: number;
  /**
   * Replaces the submission time in the queue's order, lowest first. An extension that YuniKorn
   * lacks.
   */
  readonly sortKey?: number;
  /** When it was first submitted, in ms. An extension that YuniKorn lacks. */
  readonly submittedAt?: number;
  /**
   * Whether `maxapplications` ignores it, because another application stands for its job. An
   * extension that YuniKorn lacks.
   */
  readonly sharesApplicationSlot?: boolean;
}

/** Removes an application. */
export interface RemoveApplicationRequest {
  /** The application to remove. */
  readonly applicationID: string;
  /** Its partition. Default: `default`. */
  readonly partitionName?: string;
}

/** An allocation, or an ask if it has no node. Sent in both directions. */
export interface Allocation {
  /** The key of the ask or allocation within its application. */
  readonly allocationKey: string;
  /** The id of its application. */
  readonly applicationID: string;
  /** Its partition. Default: `default`. */
  readonly partitionName?: string;
  /** The node on which it is placed; absent or empty for an ask. */
  readonly nodeID?: string;
  /** The resources that it needs on its node. */
  readonly resourcePerAlloc: Resource;
  /** Its priority; a larger one is higher. */
  readonly priority?: number;
  /** The task group of the gang that it belongs to. */
  readonly taskGroupName?: string;
  /** Its position in its task group. An extension that YuniKorn lacks. */
  readonly rank?: number;
  /** How long it may take to stop, in ms. An extension that YuniKorn lacks. */
  readonly terminationGracePeriodMs?: number;
  /** If it is stopping, when its grace period ends, in ms. An extension that YuniKorn lacks. */
  readonly stopsAt?: number;
  /** When it was placed, in ms. An extension that YuniKorn lacks. */
  readonly placedAt?: number;
  /** Whether it is a placeholder. */
  readonly placeholder?: boolean;
  /** Whether it is the application's driver, which is preempted last. */
  readonly originator?: boolean;
  /** Whether it may be preempted, and whether it may preempt. */
  readonly preemptionPolicy?: PreemptionPolicy;
  /** Free key-value data. */
  readonly allocationTags?: Readonly<Record<string, string>>;
}

/** A release that a shim sends. */
interface ShimRelease extends Omit<AllocationRelease, "terminationType"> {
  readonly terminationType: TerminationType | "SCHEDULING_FAILED_ON_RM";
}

/** Requests or confirms a release. Sent in both directions. */
export interface AllocationRelease {
  /** The id of the allocation's application. */
  readonly applicationID: string;
  /** Its partition. Default: `default`. */
  readonly partitionName?: string;
  /** The allocation to release; without a key, all of the application. */
  readonly allocationKey?: string;
  /** Why it is released. A confirmation repeats the type of the request. */
  readonly terminationType: TerminationType;
  /** Whether the member has finished its work. An extension that YuniKorn lacks. */
  readonly succeeded?: boolean;
  /** Whether another member will take its place. An extension that YuniKorn lacks. */
  readonly replacementExpected?: boolean;
  /** The reason, in words. */
  readonly message?: string;
}

/** An action on a node. */
export interface NodeInfo {
  /** The node that the action concerns. */
  readonly nodeID: string;
  /** What happens to the node. A removal has YuniKorn's spelling, `DECOMISSION`. */
  readonly action: Exclude<NodeAction, "DECOMMISSION">;
  /** The node's labels. `si/node-partition` names its partition. */
  readonly attributes?: Readonly<Record<string, string>>;
  /** The node's capacity. */
  readonly schedulableResource?: Resource;
}

/**
 * A message from a shim, with the call of the interface that carries it. Empty lists are omitted.
 */
export type RequestEnvelope =
  | {
      /** The call that submits and removes applications. */
      readonly call: "application";
      /** The content of the call. Submissions are applied before removals. */
      readonly message: {
        /** The applications to submit. */
        readonly new?: readonly AddApplicationRequest[];
        /** The applications to remove. */
        readonly remove?: readonly RemoveApplicationRequest[];
        /** The id of the resource manager, which is the shim that sends the message. */
        readonly rmID: string;
      };
    }
  | {
      /** The call that adds and releases asks and allocations. */
      readonly call: "allocation";
      /** The content of the call. */
      readonly message: {
        /** New asks, and allocations that already have a node. */
        readonly allocations?: readonly Allocation[];
        /** The releases that the shim requests or confirms. */
        readonly releases?: { readonly allocationsToRelease: readonly ShimRelease[] };
        /** The id of the resource manager, which is the shim that sends the message. */
        readonly rmID: string;
      };
    }
  | {
      /** The call that adds, changes and removes nodes. */
      readonly call: "node";
      /** The content of the call. */
      readonly message: {
        /** The actions on nodes, in order. */
        readonly nodes?: readonly NodeInfo[];
        /** The id of the resource manager, which is the shim that sends the message. */
        readonly rmID: string;
      };
    };
