import type { NodeAction } from "../core/contract/input.js";
import type { TerminationType } from "../core/model/application/allocation.js";
import type { PreemptionPolicy } from "../core/model/application/ask.js";
import type { GangSpec } from "../core/model/application/gang.js";

/** An int64, which protobuf JSON encodes as a string. */
export type Int64 = string;

/** Amounts by type, in whole base units. */
export interface Resource {
  readonly resources: Readonly<Record<string, { readonly value: Int64 }>>;
}

/** Submits an application. */
export interface AddApplicationRequest {
  readonly applicationID: string;
  readonly queueName?: string;
  readonly partitionName?: string;
  readonly ugi: { readonly user: string; readonly groups?: readonly string[] };
  readonly tags?: Readonly<Record<string, string>>;
  readonly executionTimeoutMilliSeconds?: Int64;
  readonly placeholderAsk?: Resource;
  readonly gangSchedulingStyle?: string;
  /** This field and the next four are extensions that YuniKorn does not have. */
  readonly startDeadlineMilliSeconds?: Int64;
  readonly gang?: GangSpec;
  readonly runTimeLimitMs?: number;
  readonly sortKey?: number;
  readonly submittedAt?: number;
  readonly sharesApplicationSlot?: boolean;
}

/** Removes an application. */
export interface RemoveApplicationRequest {
  readonly applicationID: string;
  readonly partitionName?: string;
}

/** An allocation, or an ask if it has no node. Sent in both directions. */
export interface Allocation {
  readonly allocationKey: string;
  readonly applicationID: string;
  readonly partitionName?: string;
  readonly nodeID?: string;
  readonly resourcePerAlloc: Resource;
  readonly priority?: number;
  readonly taskGroupName?: string;
  /** This field and the next three are extensions that YuniKorn does not have. */
  readonly rank?: number;
  readonly terminationGracePeriodMs?: number;
  readonly stopsAt?: number;
  readonly placedAt?: number;
  readonly placeholder?: boolean;
  readonly originator?: boolean;
  readonly preemptionPolicy?: PreemptionPolicy;
  readonly allocationTags?: Readonly<Record<string, string>>;
}

/** A release that a shim sends. */
interface ShimRelease extends Omit<AllocationRelease, "terminationType"> {
  readonly terminationType: TerminationType | "SCHEDULING_FAILED_ON_RM";
}

/** Requests or confirms a release. Sent in both directions. */
export interface AllocationRelease {
  readonly applicationID: string;
  readonly partitionName?: string;
  readonly allocationKey?: string;
  readonly terminationType: TerminationType;
  /** An extension that YuniKorn does not have. */
  readonly succeeded?: boolean;
  /** Also an extension. */
  readonly replacementExpected?: boolean;
  readonly message?: string;
}

/** An action on a node. */
export interface NodeInfo {
  readonly nodeID: string;
  readonly action: Exclude<NodeAction, "DECOMMISSION">;
  readonly attributes?: Readonly<Record<string, string>>;
  readonly schedulableResource?: Resource;
}

/** A message from a shim, with its call. Empty lists are omitted. */
export type RequestEnvelope =
  | {
      readonly call: "application";
      readonly message: {
        readonly new?: readonly AddApplicationRequest[];
        readonly remove?: readonly RemoveApplicationRequest[];
        readonly rmID: string;
      };
    }
  | {
      readonly call: "allocation";
      readonly message: {
        readonly allocations?: readonly Allocation[];
        readonly releases?: { readonly allocationsToRelease: readonly ShimRelease[] };
        readonly rmID: string;
      };
    }
  | {
      readonly call: "node";
      readonly message: { readonly nodes?: readonly NodeInfo[]; readonly rmID: string };
    };
