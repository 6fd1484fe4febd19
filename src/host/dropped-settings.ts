// Earlier releases dropped some settings of a queue file. Its checksum is then in the store, but
// the file still needs a reload.

import type { SchedulerConfig } from "../core/model/config.js";
import type { Partition } from "../core/model/partition/partition.js";
import { partitionsUnder } from "../core/model/reconfigure.js";
import type { SchedulerState } from "../core/model/state.js";

/**
 * Counts the user names in the ACLs of all queues that are not draining. Releases up to 0.8 dropped
 * names such as `1001`.
 */
export function countAclUsers({ partitions }: SchedulerState): number {
  return partitions
    .flatMap(({ queues }) => [...queues.rows()])
    .filter(({ state }) => state !== "Draining")
    .flatMap(({ settings }) => [...settings.submitAcl.users, ...settings.adminAcl.users]).length;
}

/** Whether a reload would add a maximum. Up to 0.14, one of only zeros was dropped. */
export function addsMaximums(state: SchedulerState, config: SchedulerConfig): boolean {
  const after = partitionsUnder(config, state.partitions, state.now, state.profile.choices);
  return !("code" in after) && countMaximums(after) > countMaximums(state.partitions);
}

function countMaximums(partitions: readonly Partition[]): number {
  return partitions
    .flatMap(({ queues }) => [...queues.rows()])
    .flatMap(({ settings }) => [settings.max, settings.template?.max])
    .filter(Boolean).length;
}
