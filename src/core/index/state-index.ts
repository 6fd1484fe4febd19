import type { HostCallbacks } from "../contract/host.js";
import type { TypeNames } from "../model/resources/amounts.js";
import type { SchedulerState } from "../model/state.js";
import type { PartitionEntry } from "./entries.js";
import type { BlockTracker } from "./waiting/block-tracker.js";

/** The index of a state. It is passed on from call to call. */
export interface Index {
  readonly names: TypeNames;
  /** The number of resource types and the sequence number when it was built. */
  readonly initialTypeCount: number;
  readonly initialSequence: number;
  /** Ascending by name. */
  readonly partitions: readonly PartitionEntry[];
  /** The callback whose keys group its asks, if any. */
  conditionsOf: HostCallbacks["conditionsOf"];
  /** The blocked-ask tracker of the current state, if events were requested. */
  readonly blockTrackers: WeakMap<SchedulerState, BlockTracker>;
}
