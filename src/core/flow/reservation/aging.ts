// Queues reserve in the order of their shares. A queue whose share stays high, because of a service
// or of jobs on other nodes, would therefore never reserve while its siblings have a backlog. So a
// job ages: once it has waited a day, and its leaf has not been served for a day, it reserves first
// and shares no longer count against it. The leaf then pauses for three times that job's run time,
// a week at most, which bounds what it gains over its share.

import { ascending, inOrder } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import type { ApplicationEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { findStopped } from "../../index/queues/find-up.js";
import { candidatesOf } from "../../index/reservations/holder-candidates.js";
import { findPostponement } from "../../ledger/reservations.js";
import type { View } from "../../ledger/view.js";
import { agingMs, longestAgingPauseMs } from "../../model/profile/reservation-times.js";

/** When a demand has waited long enough to age. */
export function agedAt({ app, createdAt }: Pick<Demand, "app" | "createdAt">): Millis {
  return Math.max(createdAt, unservedSince(app)) + agingMs(app.partition.profile.timing);
}

/** Whether a demand has aged, and has been given a reservation out of queue order for that. */
export function hasAged(demand: Demand): boolean {
  return findPostponement(demand)?.isAged === true;
}

/**
 * The time from which the jobs of an application's leaf age. It is in the future while aging pauses
 * after the start of an aged job. While that job runs, the longest pause is assumed.
 */
function unservedSince({ queue: { served }, partition }: ApplicationEntry): Millis {
  if (served?.agedApplication === undefined) return served?.at ?? Number.NEGATIVE_INFINITY;
  return served.at + longestAgingPauseMs(partition.profile.timing);
}

/** The leaves with pending asks that have not been served for a day, the longest unserved first. */
export function listUnservedLeaves(view: View, partition: PartitionEntry): QueueEntry[] {
  const since = view.now - agingMs(partition.profile.timing);
  if (!partition.choices.backfill) return [];
  const leaves: QueueEntry[] = [];
  for (const queue of partition.queues.values()) {
    if (queue.pendingCount === 0 || (queue.served?.at ?? 0) > since) continue;
    if (queue.settings.kind === "leaf" && findStopped(queue) === undefined) leaves.push(queue);
  }
  return leaves.sort(byServedAt);
}

const byServedAt = inOrder<QueueEntry>(
  ascending(({ served }) => served?.at ?? 0),
  ascending(({ path }) => path),
);

/**
 * Call this before a demand starts. It records that the leaf was served, if the demand has aged, or
 * is the leaf's first job and leaves other asks waiting.
 */
export function recordServed({ now }: View, demand: Demand): void {
  const { queue, submission } = demand.app;
  if (unservedSince(demand.app) > now) return;
  if (hasAged(demand)) queue.served = Object.freeze({ at: now, agedApplication: submission.id });
  else if (queue.pendingCount > demand.asks.length && candidatesOf(queue).first?.app === demand.app)
    queue.served = Object.freeze({ at: now });
}
