import type { Millis } from "../core/base/time.js";
import type { Clock } from "../host/clock.js";

/** Platform timers cannot be set for longer. */
const maxDelayMs = 2 ** 31 - 1;

/** Read on import, before a test installs fake timers. Browsers lack `setImmediate`. */
const { setTimeout: realTimeout, setImmediate: realImmediate } = globalThis;

/** The pool's clock: takes delays of any length, catches errors, and can cancel every timer. */
export class Timers implements Required<Clock> {
  private readonly pending = new Set<() => void>();
  private isClosed = false;

  /**
   * @param fail  receives what a timer callback throws
   * @param whenIdle  delays a callback until the store has finished writing
   */
  constructor(
    private readonly clock: Required<Clock>,
    private readonly fail: (error: unknown) => void,
    private readonly whenIdle: (event: () => void) => void,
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
        try {
          this.whenIdle(() => this.pending.delete(cancel) && callback());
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

  /**
   * Resolves once the event loop or the pool's clock has run its due timers. Either is enough, so
   * neither a manual clock that stands still nor fake timers can stall the pool.
   */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.after(0, resolve);
      const done = (): void => resolve(cancel());
      // This precedes any timer that the caller sets later.
      realTimeout(done);
      // Immediates take no real time. Two are nested, because the first could run before the event
      // loop reaches its timers.
      realImmediate?.(() => realImmediate(done));
    });
  }

  close(): void {
    this.isClosed = true;
    for (const cancel of this.pending) cancel();
  }
}
