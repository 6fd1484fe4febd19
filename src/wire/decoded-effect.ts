import type {
  AcceptedApplication,
  AcceptedNode,
  NewAllocation,
  RejectedAllocation,
  RejectedApplication,
  RejectedNode,
  Release,
  UpdatedApplication,
} from "../core/contract/response.js";

type CoreOnly =
  "submission" | "arrival" | "partitionName" | "code" | "preemption" | "gracePeriodMs";
type OnWire<Value> = Omit<Value, CoreOnly>;

/** Only allocations and releases name their partition. */
interface InPartition {
  readonly partitionName?: string;
}

/** Releases that are requested or confirmed together. */
export interface DecodedReleases {
  readonly kind: "releasedAllocations";
  readonly releases: readonly (OnWire<Release> & InPartition)[];
}

/** An effect decoded from the wire, without the fields that only ganger's core emits. */
export type HeardEffect =
  | OnWire<AcceptedApplication>
  | OnWire<RejectedApplication>
  | OnWire<UpdatedApplication>
  | (OnWire<NewAllocation> & InPartition)
  | OnWire<RejectedAllocation>
  | DecodedReleases
  | OnWire<AcceptedNode>
  | OnWire<RejectedNode>;
