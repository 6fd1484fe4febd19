import type { Millis } from "../../base/time.js";
import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { queuesUp } from "../../index/queues/find-up.js";
import { budgetFullAt } from "../../ledger/entitlement/lost-work-budget.js";
import { setEarlierTimer } from "../../ledger/timers.js";

/** The interval between queue cleanups. Source: Q-103. */
const period = 10_000;

/** Schedules a cleanup at the next multiple of 10 s at which a queue is removable. */
export function armCleanup(partition: PartitionEntry, queue: QueueEntry, now: Millis): void {
  const at = removableAt(queue);
  if (at === undefined) return;
  const dueAt = (Math.floor(Math.max(now, at) / period) + 1) * period;
  setEarlierTimer(partition, { kind: "cleanup", subject: "", dueAt, sequence: 0 });
}

/**
 * From when an empty dynamic or draining queue may be deleted; undefined for any other queue.
 * A dynamic one stays until its budget of lost work has refilled, or its tenant would get a full
 * budget after every pause. Source: Q-103.
 */
export function removableAt(queue: QueueEntry): Millis | undefined {
  const { settings, state, parent, children, applications } = queue;
  const passing = parent !== null && (!settings.managed || state === "Draining");
  if (!passing || children.length > 0 || applications.size > 0) return undefined;
  return [...queuesUp(queue)].some((each) => each.state === "Draining") ? 0 : budgetFullAt(queue);
}
