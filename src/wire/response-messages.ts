import type { ApplicationState } from "../core/model/profile/life-cycle.js";
import type { Allocation, AllocationRelease, Int64 } from "./request-messages.js";

/** An application changed its state. */
export interface UpdatedApplication {
  /** The id of the application. */
  readonly applicationID: string;
  /** The state that it has entered. */
  readonly state: ApplicationState;
  /** When it did so, in nanoseconds since the epoch. */
  readonly stateTransitionTimestamp: Int64;
  /** The cause of the change. */
  readonly message: string;
}

/** An ask or an allocation was rejected. */
export interface RejectedAllocation {
  /** The key of the ask or allocation. */
  readonly allocationKey: string;
  /** The id of its application. */
  readonly applicationID: string;
  /** Why it was rejected, in words. */
  readonly reason: string;
}

/** A message from the core, with its call. Empty lists are omitted. */
export type ResponseEnvelope =
  | {
      readonly call: "application";
      readonly message: {
        readonly accepted?: readonly { readonly applicationID: string }[];
        readonly rejected?: readonly { readonly applicationID: string; readonly reason: string }[];
        readonly updated?: readonly UpdatedApplication[];
      };
    }
  | {
      readonly call: "allocation";
      readonly message: {
        readonly new?: readonly Allocation[];
        readonly rejectedAllocations?: readonly RejectedAllocation[];
        readonly released?: readonly AllocationRelease[];
      };
    }
  | {
      readonly call: "node";
      readonly message: {
        readonly accepted?: readonly { readonly nodeID: string }[];
        readonly rejected?: readonly { readonly nodeID: string; readonly reason: string }[];
      };
    };
