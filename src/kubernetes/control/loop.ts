import type { Millis } from "../../core/base/time.js";
import { systemClock } from "../../host/clock.js";
import type { Action } from "../cache/action.js";
import type { Change } from "../cache/change.js";
import type { Shim } from "../reconcile/shim.js";

/** The callbacks of the loop. */
export interface LoopOptions {
  /** Starts the actions without waiting for them. */
  readonly act: (actions: readonly Action[]) => void;
  /** Receives an exception from the shim, which is a bug and stops the loop. */
  readonly fail: (fault: unknown) => void;
  readonly onReaction?: ((ms: Millis) => void) | undefined;
}

/**
 * A long reaction is split, so that lease renewals, probes and bindings go on meanwhile. A
 * connection gets its next request only between slices, so they are shorter than a round trip.
 */
const sliceMs = 5;

/** A step cannot be split. A long one is followed by a pause, in which whole requests complete. */
const [longStepMs, pauseShare] = [200, 0.1];

/** Runs a shim on batches of changes, and at its `wakeAt`. */
export class Loop {
  private readonly changes: Change[] = [];
  private isRunning = false;
  private isDue = false;
  private cancelTimer: (() => void) | undefined;
  private latest: Millis = 0;
  private resumeAt = 0;

  constructor(
    private readonly shim: Shim,
    private readonly options: LoopOptions,
  ) {}

  push(change: Change): void {
    this.changes.push(change);
    this.scheduleReaction();
  }

  /** Call this once the initial lists have been pushed. */
  start(): void {
    this.isRunning = true;
    this.scheduleReaction();
  }

  stop(): void {
    this.isRunning = false;
    this.cancelTimer?.();
  }

  private scheduleReaction(): void {
    if (!this.isRunning || this.isDue) return;
    this.isDue = true;
    const pauseMs = this.resumeAt - performance.now();
    if (pauseMs > 0) setTimeout(() => this.react(), pauseMs);
    else setImmediate(() => this.react());
  }

  private react(): void {
    this.isDue = false;
    if (!this.isRunning) return;
    // The system clock may be set back, but the core's may not.
    this.latest = Math.max(this.latest, Date.now());
    const begunAt = performance.now();
    const shouldYield = () => performance.now() - begunAt > sliceMs;
    try {
      this.options.act(this.shim.react(this.changes.splice(0), this.latest, shouldYield));
    } catch (fault) {
      this.stop();
      return this.options.fail(fault);
    }
    const tookMs = performance.now() - begunAt;
    this.options.onReaction?.(tookMs);
    if (tookMs > longStepMs) this.resumeAt = performance.now() + pauseShare * tookMs;
    const { wakeAt } = this.shim;
    this.cancelTimer?.();
    if (wakeAt === null) return;
    const ms = Math.max(0, wakeAt - this.latest);
    this.cancelTimer = systemClock.after(ms, () => this.scheduleReaction());
  }
}
