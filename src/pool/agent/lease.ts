import type { Millis } from "../../core/base/time.js";
import type { LeaseTimes } from "../machines/lease-times.js";

/** A clock that is never set back, and that all processes of a machine share. */
export function monotonicNow(): Millis {
  return Number(process.hrtime.bigint() / 1_000_000n);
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

  /** When the members' processes are killed unless the lease is renewed, by `monotonicNow`. */
  get killAt(): Millis {
    return this.renewedAt + this.times.killMs;
  }

  /**
   * Renews the lease from the time at which a successful heartbeat was sent. An expired lease stays
   * expired, since the scheduler may have acted on it.
   */
  renew(sentAt: Millis): void {
    if (this.remainingMs <= 0) return;
    this.renewedAt = Math.max(this.renewedAt, sentAt);
    for (const listener of this.listeners) listener();
  }
}
