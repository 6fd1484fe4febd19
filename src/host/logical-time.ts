import type { Millis } from "../core/base/time.js";

/**
 * If the clock is set back by up to this much, logical time stands still until the clock has caught
 * up. That keeps timestamps equal to those of the clock.
 */
const maxPauseMs = 15 * 60_000;

/**
 * Maps a clock that may be set back to the core's time, which never decreases. After a large
 * setback, time runs on ahead of the clock by an offset, so that timers keep running.
 */
export class LogicalTime {
  private offsetMs = 0;
  /** The reading before the last large setback. */
  private setBackFrom = Number.POSITIVE_INFINITY;

  /** The logical time for a clock reading; at least `latest`, the time of the last call. */
  fromClock(reading: number, latest: Millis): Millis {
    const clockAt = Math.floor(reading);
    if (clockAt >= this.setBackFrom) {
      // The setback itself may have been the error, and its correction must not fire every timer.
      this.setBackFrom = Number.POSITIVE_INFINITY;
      this.offsetMs = latest - clockAt > maxPauseMs ? latest - clockAt : 0;
    } else if (this.toClock(latest) - clockAt > maxPauseMs) {
      this.setBackFrom = this.toClock(latest);
      this.offsetMs = latest - clockAt;
    }
    return Math.max(latest, clockAt + this.offsetMs);
  }

  /** What `fromClock` would return, without recording the reading. */
  peek(reading: number, latest: Millis): Millis {
    return Object.assign(new LogicalTime(), this).fromClock(reading, latest);
  }

  /** What the clock will read at a logical time. */
  toClock(at: Millis): Millis {
    return at - this.offsetMs;
  }
}
