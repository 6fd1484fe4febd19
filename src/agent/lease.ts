import type { Millis } from "../core/base/time.js";

/** A clock that is never set back, and that all processes of a machine share. */
export function monotonicNow(): Millis {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/** How long after an agent's last heartbeat each step follows. */
export interface LeaseTimes {
  /** Its members are aborted. */
  readonly abortMs: Millis;
  /** Their processes are killed. */
  readonly killMs: Millis;
  /** The scheduler removes the machine. */
  readonly timeoutMs: Millis;
}

/** An outage of five minutes, and the time to connect again. */
const defaultAbortMs = 330_000;
/** The time for killed processes to end, before their members start elsewhere. */
const marginMs = 30_000;

/**
 * Divides a given heartbeat timeout. Without one, each step takes only the time that it needs.
 *
 * @param stopMs  the time that an aborted member needs to stop
 */
export function leaseTimesOf(timeoutMs: Millis | undefined, stopMs: Millis = 30_000): LeaseTimes {
  if (timeoutMs !== undefined)
    return { abortMs: timeoutMs / 2, killMs: timeoutMs * 0.75, timeoutMs };
  const killMs = defaultAbortMs + stopMs;
  return { abortMs: defaultAbortMs, killMs, timeoutMs: killMs + marginMs };
}

/**
 * An agent's permission to run members. The scheduler counts from when it saw the last heartbeat,
 * and the lease from before that was sent, so the members are gone before the machine is removed.
 */
export class Lease {
  /** Called after each renewal. */
  readonly listeners = new Set<() => void>();
  private renewedAt = monotonicNow();

  constructor(private readonly times: LeaseTimes) {}

  /** The time until the members must be aborted; at most 0 once the lease has expired. */
  get remainingMs(): Millis {
    return this.renewedAt + this.times.abortMs - monotonicNow();
  }

  /** By `monotonicNow`. */
  get killAt(): Millis {
    return this.renewedAt + this.times.killMs;
  }

  /** An expired lease stays expired, since the scheduler may have acted on it. */
  renew(sentAt: Millis): void {
    if (this.remainingMs <= 0) return;
    this.renewedAt = Math.max(this.renewedAt, sentAt);
    for (const listener of this.listeners) listener();
  }
}
