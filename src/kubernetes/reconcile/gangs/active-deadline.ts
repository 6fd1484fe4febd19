// Reservations count on a gang to end when the kubelets enforce its pods' `activeDeadlineSeconds`.
// So that end is no fault to repair: nothing is held, and the next attempt queues like a new job.

import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application, Pod } from "../../cache/entries.js";
import { startTimeOf } from "../pod-requests.js";

/** The pods of one attempt are bound a little apart, and so are their deadlines. */
const bindingSpreadMs = 60_000;

/**
 * When the bound pods of a gang should have stopped, if one pod has reached its deadline and the
 * others are about to.
 */
export function findExpiry(
  book: ClusterBook,
  app: Application,
  pods: Iterable<Pod> = app.members,
): Millis | undefined {
  let [stoppedAt, hasPassed] = [0, false];
  for (const { facts } of pods) {
    if (facts.nodeName === null) continue;
    const startedAt = startTimeOf(book, facts);
    const deadline = startedAt + 1000 * (facts.activeDeadlineSeconds ?? Infinity);
    if (deadline > book.now + bindingSpreadMs) return undefined;
    // The times of pods are in whole seconds. The pod that has reached its deadline may be gone, so
    // having started before its end (`expiredAt`) counts too.
    hasPassed ||= deadline <= book.now + 1000 || startedAt + 1000 < (app.expiredAt ?? 0);
    stoppedAt = Math.max(stoppedAt, deadline + 1000 * (facts.terminationGracePeriodSeconds ?? 30));
  }
  return hasPassed ? stoppedAt : undefined;
}
