// Reservations count on a gang to end when the kubelets enforce its pods' `activeDeadlineSeconds`. So
// that end is no fault to repair: nothing is held, and the next attempt queues like a new job.

import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { startTimeOf } from "../pod-requests.js";

/** The pods of one attempt are bound a little apart, and so are their deadlines. */
const bindingSpreadMs = 60_000;

function deadlineOf(book: ClusterBook, pod: PodFacts): Millis {
  return startTimeOf(book, pod) + 1000 * (pod.activeDeadlineSeconds ?? Number.POSITIVE_INFINITY);
}

/** Whether a pod is bound, and has reached its deadline or is about to. */
export function isExpiring(book: ClusterBook, pod: PodFacts): boolean {
  return pod.nodeName !== null && deadlineOf(book, pod) <= book.now + bindingSpreadMs;
}

/** When the bound pods of a gang should all have stopped; undefined if one is not expiring. */
export function findExpiry(book: ClusterBook, { members }: Application): Millis | undefined {
  let stoppedAt = Number.NEGATIVE_INFINITY;
  for (const { facts } of members) {
    if (facts.nodeName === null) continue;
    if (!isExpiring(book, facts)) return undefined;
    const graceMs = 1000 * (facts.terminationGracePeriodSeconds ?? 30);
    stoppedAt = Math.max(stoppedAt, deadlineOf(book, facts) + graceMs);
  }
  return stoppedAt;
}
