import type { Millis } from "../../base/time.js";
import type { Timer } from "./timer.js";

/** The interval between quota preemption checks, in ms. */
const period = 1000;

/**
 * The timer for a queue's next quota preemption check: at the first whole second that is at or
 * after `from`, and later than `now`.
 */
export function quotaTimer(path: string, from: Millis, now: Millis): Timer {
  const next = Math.max(Math.ceil(from / period), Math.floor(now / period) + 1) * period;
  const dueAt = Math.min(next, Number.MAX_SAFE_INTEGER);
  return Object.freeze({ kind: "quota", subject: path, dueAt, sequence: 0 });
}
