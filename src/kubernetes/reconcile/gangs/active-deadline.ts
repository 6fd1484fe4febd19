// Reservations count on a gang to end when the kubelets enforce its pods' `activeDeadlineSeconds`. So
// that end is no fault to repair: nothing is held, and the next attempt queues like a new job.

import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { startTimeOf } from "../pod-requests.js";

/** The pods of one attempt are bound a little apart, and so are their deadlines. */
const bindingSpreadMs = 60_000;

/** If all bound pods have reached their deadline or are about to: when they should have stopped. */
export function findExpiry(book: ClusterBook, pods: Iterable<Pod>): Millis | undefined {
  let stoppedAt: Millis | undefined;
  for (const { facts } of pods) {
    if (facts.nodeName === null) continue;
    const deadline = startTimeOf(book, facts) + 1000 * (facts.activeDeadlineSeconds ?? Infinity);
    if (deadline > book.now + bindingSpreadMs) return undefined;
    const graceMs = 1000 * (facts.terminationGracePeriodSeconds ?? 30);
    stoppedAt = Math.max(stoppedAt ?? 0, deadline + graceMs);
  }
  return stoppedAt;
}

/** Whether the attempt to which some pods belong has used up its time. */
export function hasReachedDeadline(book: ClusterBook, pods: Iterable<Pod>): boolean {
  return findExpiry(book, pods) !== undefined;
}
