import type { HostCallbacks } from "../contract/host.js";
import type { TypeNames } from "../model/resources/amounts.js";
import type { SchedulerState } from "../model/state.js";
import type { PartitionEntry } from "./entries.js";
import type { BlockTracker } from "./waiting/block-tracker.js";

/**
 * The mutable, linked cache of a state, with an entry for each row. It is passed on from call to
 * call. A call changes entries and marks them dirty, and its commit rebuilds their rows.
 */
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
