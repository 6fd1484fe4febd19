import type { Millis } from "../core/base/time.js";

/** A clock that is never set back, and that all processes of a machine share. */
export function monotonicNow(): Millis {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/**
 * An agent's permission to run members. The scheduler removes a machine once it has seen no new
 * heartbeat for the timeout. The lease counts from before the last heartbeat was sent: at half the
 * timeout the members are aborted, and at three quarters their processes are killed.
 */
export class Lease {
  /** Called after each renewal. */
  readonly listeners = new Set<() => void>();
  private renewedAt = monotonicNow();

  constructor(private readonly timeoutMs: Millis) {}

  /** The time until the members must be aborted; at most 0 once the lease has expired. */
  get remainingMs(): Millis {
    return this.renewedAt + this.timeoutMs / 2 - monotonicNow();
  }

  /** By `monotonicNow`. */
  get killAt(): Millis {
    return this.renewedAt + this.timeoutMs * 0.75;
  }

  /** An expired lease stays expired, since the scheduler may have acted on it. */
  renew(sentAt: Millis): void {
    if (this.remainingMs <= 0) return;
    this.renewedAt = Math.max(this.renewedAt, sentAt);
    for (const listener of this.listeners) listener();
  }
}
