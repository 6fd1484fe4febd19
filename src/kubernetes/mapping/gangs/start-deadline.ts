import type { Millis } from "../../../core/base/time.js";
import type { Application, ClusterBook, Pod } from "../cluster-book.js";
import { isBinding, isRunning } from "../pod-state.js";

/** The core places a gang in one step, but the API server binds its pods one by one. */
export interface GangStart {
  /** How many more bindings complete the minimum. */
  remaining: number;
  readonly deadline: Millis;
}

const defaultTimeoutMs = 5 * 60_000;

/** Once a member of a Hard gang is bound, sets the deadline for the others. */
export function beginStart(book: ClusterBook, app: Application): void {
  const { submission } = app;
  if (submission === null || submission.hasBound) return;
  submission.hasBound = true;
  const { gang, startSize = 0 } = submission.plan ?? {};
  if (gang?.style !== "Hard" || startSize === 0) return;
  const { timeoutMs, gracePeriodMs = defaultTimeoutMs } = gang;
  const deadline = book.now + Math.min(timeoutMs || gracePeriodMs, gracePeriodMs);
  book.starts.set(app, { remaining: startSize, deadline });
  book.timers.add(app, deadline);
}

/** Counts an observed binding towards the start of the pod's gang. */
export function noteBound(book: ClusterBook, { application: app, facts }: Pod): void {
  if (app === null || facts.isPlaceholder) return;
  beginStart(book, app);
  const start = book.starts.get(app);
  if (start === undefined) return;
  start.remaining -= 1;
  if (start.remaining > 0) return;
  book.starts.delete(app);
  book.timers.delete(app, start.deadline);
}

/** Evicts a gang that was never completely bound, whatever its disruption mode. */
export function enforceStartDeadline(book: ClusterBook, app: Application): void {
  const start = book.starts.get(app);
  if (start === undefined || start.deadline > book.now) return;
  book.starts.delete(app);
  app.evictedAt = book.now;
  const reason = `${start.remaining} of its gang's members could not be bound in time`;
  for (const pod of app.members) {
    if (!isRunning(book, pod) && !isBinding(pod)) continue;
    pod.releaseType = "PREEMPTED_BY_SCHEDULER";
    book.actions.push({ kind: "evict", pod: pod.facts, cause: "GangFailed", reason });
  }
}
