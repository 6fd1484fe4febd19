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

/** A message from the scheduler, with the call that it answers. Empty lists are omitted. */
export type ResponseEnvelope =
  | {
      /** A response about applications. */
      readonly call: "application";
      /** The content of the response. */
      readonly message: {
        /** The applications that were accepted. */
        readonly accepted?: readonly { readonly applicationID: string }[];
        /** The applications that were rejected, each with the reason. */
        readonly rejected?: readonly { readonly applicationID: string; readonly reason: string }[];
        /** The applications that changed their state. */
        readonly updated?: readonly UpdatedApplication[];
      };
    }
  | {
      /** A response about asks and allocations. */
      readonly call: "allocation";
      /** The content of the response. */
      readonly message: {
        /** The asks that got a node, which the shim must start. */
        readonly new?: readonly Allocation[];
        /** The asks and allocations that were rejected. */
        readonly rejectedAllocations?: readonly RejectedAllocation[];
        /** The releases that the scheduler requests or confirms. */
        readonly released?: readonly AllocationRelease[];
      };
    }
  | {
      /** A response about nodes. */
      readonly call: "node";
      /** The content of the response. */
      readonly message: {
        /** The nodes that were accepted. */
        readonly accepted?: readonly { readonly nodeID: string }[];
        /** The nodes that were rejected, each with the reason. */
        readonly rejected?: readonly { readonly nodeID: string; readonly reason: string }[];
      };
    };
