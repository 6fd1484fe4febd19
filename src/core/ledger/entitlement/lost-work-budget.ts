// Evictions for a fair share, for an older job and by consolidation are optional, and on a busy
// cluster they would waste more than they gain. So each is charged to token buckets, in ms of the
// whole cluster: that of the preemptor's leaf and those of its ancestors. A job may evict this way
// while none of them is overdrawn. That is known before the search, and its victims may overdraw.
// At 1 %, root holds 36 minutes and regains 36 s an hour. Each level below has 4/5 of that.

import type { Millis } from "../../base/time.js";
import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../index/entries.js";
import { queuesUp } from "../../index/queues/find-up.js";
import { leastLostMs } from "../../model/application/allocation.js";
import { lostWorkPercentOf } from "../../model/queue/safeguards.js";
import { shareOf } from "../../policy/node-order/packing.js";
import { allocationsIn } from "../evictions.js";
import { markQueueDirty } from "../view.js";

/**
 * A bucket holds what it regains in this time. At 1 %, a child of root can then take almost half of
 * the cluster at once, and two days spend about 2.25 %.
 */
const refillMs = 60 * 3_600_000;

/** A queue has this part of its parent's budget, so that it leaves some to its siblings. */
const partOfParent = 4 / 5;

/** One eviction takes at most this part from an ancestor. */
const largestSharedCharge = 1 / 5;

/** A child's overdraft takes at most this part from its parent, so its siblings keep a tenth. */
const largestSharedOverdraft = 1 / 10;

/** Long jobs are assumed to save their work hourly. */
const mostLostMs = 3_600_000;

/** Returns from when the jobs of a leaf may make optional evictions; 0: they need not wait. */
export function budgetRefilledAt(leaf: QueueEntry): Millis {
  let at = 0;
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent)
    at = Math.max(at, overdrawnUntil(queue));
  return at;
}

/**
 * Returns when the budget of one queue stops being overdrawn; 0: its last charge left it in credit.
 */
export function overdrawnUntil(queue: QueueEntry): Millis {
  if (queue.lostWork === undefined) return 0;
  const { at, clusterMs } = queue.lostWork;
  const waitMs = Math.ceil(clusterMs / rateOf(queue)) - refillMs;
  return waitMs > 0 ? Math.min(at + waitMs, Number.MAX_SAFE_INTEGER) : 0;
}

/** Returns from when an eviction loses an allocation's work: its start, or a later checkpoint. */
export function unsavedSince({ placedAt, app }: MemberEntry): Millis {
  return Math.max(placedAt, app.submission.checkpointAt ?? 0);
}

/** Charges the victims of an optional eviction to the queues of their preemptor. */
export function chargeLostWork(
  { queue: leaf, partition }: ApplicationEntry,
  victims: readonly MemberEntry[],
  now: Millis,
): void {
  let lost = 0;
  for (const victim of allocationsIn(victims)) {
    const runMs = Math.min(mostLostMs, Math.max(leastLostMs, now - unsavedSince(victim)));
    lost += Math.floor(Math.min(1, shareOf(victim.size, partition.total)) * runMs);
  }
  let childBalance = 0;
  for (const queue of queuesUp(leaf)) {
    const rate = rateOf(queue);
    const size = refillMs * rate;
    const { at = now, clusterMs = 0 } = queue.lostWork ?? {};
    const left = Math.max(0, clusterMs - (now - at) * rate);
    // No queue pays more than the one below it, or it would be overdrawn first.
    if (queue !== leaf)
      lost = Math.min(
        lost,
        largestSharedCharge * size,
        childBalance + largestSharedOverdraft * size,
      );
    childBalance = Math.max(0, size - left);
    queue.lostWork = Object.freeze({
      ...queue.lostWork,
      at: now,
      clusterMs: Math.floor(left + lost),
    });
    markQueueDirty(partition, queue);
  }
}

/**
 * Saves on root the balance of a dynamic queue that is being deleted. Otherwise the queue would get
 * a full budget each time that it is emptied and created again.
 */
export function saveBalance(partition: PartitionEntry, queue: QueueEntry, now: Millis): void {
  const { path, settings, lostWork } = queue;
  if (settings.managed || lostWork === undefined) return;
  const { at, clusterMs } = lostWork;
  const until = Math.min(at + Math.ceil(clusterMs / rateOf(queue)), Number.MAX_SAFE_INTEGER);
  const others = partition.root.lostWork?.deleted?.filter((each) => each.path !== path) ?? [];
  const all = [...others, Object.freeze({ path, at, clusterMs, until })];
  const deleted = Object.freeze(all.filter((each) => each.until > now));
  partition.root.lostWork = Object.freeze({ at, clusterMs, ...partition.root.lostWork, deleted });
  markQueueDirty(partition, partition.root);
}

/** Gives a new dynamic queue the balance of its deleted predecessor. */
export function inheritBalance({ root }: PartitionEntry, queue: QueueEntry): void {
  const saved = root.lostWork?.deleted?.find(({ path }) => path === queue.path);
  if (saved) queue.lostWork = Object.freeze({ at: saved.at, clusterMs: saved.clusterMs });
}

/** The part of the cluster by which the budget of a queue refills. */
function rateOf(queue: QueueEntry): number {
  let rate = lostWorkPercentOf(queue) / 100;
  for (let above = queue.parent; above !== null; above = above.parent) rate *= partOfParent;
  return rate;
}
