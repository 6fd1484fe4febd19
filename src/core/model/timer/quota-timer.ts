import type { Millis } from "../../base/time.js";
import type { Timer } from "./timer.js";

/** The interval between quota preemption checks. Source: Q-117. */
const period = 1000;

/** The timer for the next quota preemption check at or after a given time. */
export function quotaTimer(path: string, from: Millis, now: Millis): Timer {
  const next = Math.max(Math.ceil(from / period), Math.floor(now / period) + 1) * period;
  const dueAt = Math.min(next, Number.MAX_SAFE_INTEGER);
  return Object.freeze({ kind: "quota", subject: path, dueAt, sequence: 0 });
}
