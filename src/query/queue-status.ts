// What priority does each queue have now, and which applications below it are starting? The rows
// of a queue hold neither, because both follow from its descendants.

import { noPriority } from "../core/index/collections/priority-count.js";
import type { QueueEntry } from "../core/index/entries.js";
import { hasSlotByState } from "../core/ledger/count-state.js";
import { findPartition } from "../core/model/partition/partition.js";
import { isRunningState } from "../core/model/profile/life-cycle.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";

/** The scheduling status of a queue. */
export interface QueueStatus {
  /** Null: nothing is pending. */
  readonly currentPriority: number | null;
  /** Applications that hold an application slot but are not Running yet, sorted. */
  readonly allocatingAcceptedApps: readonly string[];
}

/** The scheduling status of all queues of a partition, by path. */
export function queueStatuses(
  state: SchedulerState,
  partitionName: string,
): ReadonlyMap<string, QueueStatus> {
  return lookInto(state, {}, (view) => {
    const statuses = new Map<string, QueueStatus>();
    const visit = (queue: QueueEntry): readonly string[] => {
      const own = [...queue.applications]
        .filter((app) => hasSlotByState(app) && !isRunningState(app.life.state))
        .map(({ submission }) => submission.id);
      const allocatingAcceptedApps = [...own, ...queue.children.flatMap(visit)].sort();
      const currentPriority = queue.priority === noPriority ? null : queue.priority;
      statuses.set(queue.path, { currentPriority, allocatingAcceptedApps });
      return allocatingAcceptedApps;
    };
    const root = findPartition(view, partitionName)?.root;
    if (root !== undefined) visit(root);
    return statuses;
  });
}
