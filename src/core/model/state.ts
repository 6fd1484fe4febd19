import type { Millis } from "../base/time.js";
import type { Partition } from "./partition/partition.js";
import type { Profile } from "./profile/profile.js";

/** The complete, immutable state of a scheduler. `advance` returns the next one. */
export interface SchedulerState {
  /** The time of the last `advance`, in ms. */
  readonly now: Millis;
  /** The last sequence number issued. @hidden */
  readonly sequence: number;
  /** The scheduling options, delays and limits that are in force. */
  readonly profile: Profile;
  /** The checksum of the current configuration; null if none was given. */
  readonly checksum: string | null;
  /** The partitions with their queues, nodes and applications, in ascending order of name. */
  readonly partitions: readonly Partition[];
}

const copiedState =
  "`state` does not survive JSON or structuredClone; use snapshot and restore from ganger/protocol";

/** Throws if the state is a plain copy, whose tables have lost their methods. */
export function checkNotCopied({ partitions }: SchedulerState): void {
  if (partitions.some(({ nodes }) => typeof nodes.rows !== "function"))
    throw new RangeError(copiedState);
}
