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

/** What no message of today says: the numbers that tell two of one name apart, codes, rules. */
type Unheard = "submission" | "arrival" | "partitionName" | "code" | "preemption";
type Heard<Said> = Omit<Said, Unheard>;

/** Only allocations and releases name their partition. */
interface InPartition {
  readonly partitionName?: string;
}

/** Releases that are asked for or confirmed together. */
export interface HeardReleases {
  readonly kind: "releasedAllocations";
  readonly releases: readonly (Heard<Release> & InPartition)[];
}

/** An effect as far as it can be told from a message: without what only our own core says. */
export type HeardEffect =
  | Heard<AcceptedApplication>
  | Heard<RejectedApplication>
  | Heard<UpdatedApplication>
  | (Heard<NewAllocation> & InPartition)
  | Heard<RejectedAllocation>
  | HeardReleases
  | Heard<AcceptedNode>
  | Heard<RejectedNode>;
