import type { Millis } from "../../core/base/time.js";

/** How long after an agent's last heartbeat each step follows. */
export interface LeaseTimes {
  /** The agent aborts its members. */
  readonly abortMs: Millis;
  /** The members' processes are killed. */
  readonly killMs: Millis;
  /** The scheduler removes the machine. */
  readonly timeoutMs: Millis;
}

/** Lets members survive an outage of five minutes, and the time to connect again. */
const defaultAbortMs = 330_000;
/** The time for killed processes to end, before their members start elsewhere. */
const marginMs = 30_000;

/**
 * Computes the steps of a lease. With a heartbeat timeout, members are aborted after half of it,
 * and killed after three quarters. Without one, each step takes only the time that it needs.
 *
 * @param stopMs  the time that an aborted member needs to stop
 */
export function leaseTimesOf(timeoutMs: Millis | undefined, stopMs: Millis = 30_000): LeaseTimes {
  if (timeoutMs !== undefined)
    return { abortMs: timeoutMs / 2, killMs: timeoutMs * 0.75, timeoutMs };
  const killMs = defaultAbortMs + stopMs;
  return { abortMs: defaultAbortMs, killMs, timeoutMs: killMs + marginMs };
}
