import type { Millis } from "../../core/base/time.js";
import type { Clock } from "../clock.js";

/** Platform timers cannot be set for longer. */
const maxDelayMs = 2 ** 31 - 1;

/** The pool's clock: takes delays of any length, catches errors, and can cancel every timer. */
export class Timers implements Required<Clock> {
  private readonly pending = new Set<() => void>();
  private isClosed = false;

  /** @param fail  receives what a timer callback throws */
  constructor(
    private readonly clock: Required<Clock>,
    private readonly fail: (error: unknown) => void,
  ) {}

  readonly now = (): Millis => this.clock.now();

  readonly after = (delayMs: Millis, callback: () => void): (() => void) => {
    let cancelStep: (() => void) | undefined;
    const cancel = (): void => {
      if (this.pending.delete(cancel)) cancelStep?.();
    };
    const step = (remainingMs: Millis): void => {
      cancelStep = this.clock.after(Math.min(remainingMs, maxDelayMs), () => {
        if (remainingMs > maxDelayMs) return step(remainingMs - maxDelayMs);
        this.pending.delete(cancel);
        try {
          callback();
        } catch (error) {
          this.fail(error);
        }
      });
    };
    if (this.isClosed) return cancel;
    this.pending.add(cancel);
    step(delayMs);
    return cancel;
  };

  /** Cancels all timers, and ignores later ones. */
  close(): void {
    this.isClosed = true;
    for (const cancel of this.pending) cancel();
  }
}

/** Resolves after the event loop has run its due timers, whichever clock the pool uses. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve));
}
