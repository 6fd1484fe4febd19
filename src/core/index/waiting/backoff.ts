import { ascending, inOrder, type Order } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Submission } from "../../model/application/application.js";

/** The fields of an application that its backoff reads and writes. */
export interface BackoffSubject {
  readonly submission: Submission;
  readonly life: { pausedUntil: Millis | null };
}

/** Orders applications by the end of their backoff, and then by submission. */
export const backoffOrder: Order<BackoffSubject> = inOrder(
  ascending(({ life }) => life.pausedUntil ?? 0),
  ascending(({ submission }) => submission.sequence),
);

/** When the next backoff ends; infinite if there is none. */
export function nextBackoffEnd(inBackoff: Iterable<BackoffSubject>, now: Millis): Millis {
  for (const { life } of inBackoff)
    if ((life.pausedUntil ?? now) > now) return life.pausedUntil ?? now;
  return Number.POSITIVE_INFINITY;
}
