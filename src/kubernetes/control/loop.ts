import type { Millis } from "../../core/base/time.js";
import { systemClock } from "../../host/clock.js";
import type { Action } from "../mapping/action.js";
import type { Change } from "../mapping/apply-change.js";
import type { Shim } from "../mapping/shim.js";

/** Who hears of each reaction. */
export interface LoopOptions {
  /** Does what the shim wants, and returns at once. */
  readonly act: (actions: readonly Action[]) => void;
  /** Hears what was thrown, which is a bug; the shim does not react any more then. */
  readonly fail: (fault: unknown) => void;
  readonly onReaction?: ((ms: Millis) => void) | undefined;
}

/** A long reaction is split, so that lease renewals, probes and bindings go on meanwhile. */
const sliceMs = 50;

/** Lets a shim react to what has changed, all of it at once, and whenever it wants to. */
export class Loop {
  private readonly changes: Change[] = [];
  private isRunning = false;
  private isDue = false;
  private cancelTimer: (() => void) | undefined;
  private latest: Millis = 0;

  constructor(
    private readonly shim: Shim,
    private readonly options: LoopOptions,
  ) {}

  /** Takes a change. The shim hears of it soon, once the loop has started. */
  push(change: Change): void {
    this.changes.push(change);
    this.scheduleReaction();
  }

  /** All that there was at the start has been told. */
  start(): void {
    this.isRunning = true;
    this.scheduleReaction();
  }

  /** Nothing happens any more. */
  stop(): void {
    this.isRunning = false;
    this.cancelTimer?.();
  }

  private scheduleReaction(): void {
    if (!this.isRunning || this.isDue) return;
    this.isDue = true;
    setImmediate(() => this.react());
  }

  private react(): void {
    this.isDue = false;
    if (!this.isRunning) return;
    // The clock of a machine may be set back, that of the core may not.
    this.latest = Math.max(this.latest, Date.now());
    const begunAt = performance.now();
    const shouldYield = () => performance.now() - begunAt > sliceMs;
    try {
      this.options.act(this.shim.react(this.changes.splice(0), this.latest, shouldYield));
    } catch (fault) {
      this.stop();
      return this.options.fail(fault);
    }
    this.options.onReaction?.(performance.now() - begunAt);
    const { wakeAt } = this.shim;
    this.cancelTimer?.();
    if (wakeAt === null) return;
    const ms = Math.max(0, wakeAt - this.latest);
    this.cancelTimer = systemClock.after(ms, () => this.scheduleReaction());
  }
}
