import type { Millis } from "../../base/time.js";

/** Limits on preemption. Override them in `createState`. */
export interface Evictions {
  /** The most victims in one call of `advance`. Default: 0, which is unlimited. */
  readonly perCall: number;
  /** The most victims that one leaf queue loses per minute. Default: 0, which is unlimited. */
  readonly perQueueAndMinute: number;
  /**
   * How long an allocation runs before it can be preempted, in ms. The queue property
   * `preemption.minruntime` replaces it. Default: 0.
   */
  readonly minimumRunMs: Millis;
}

/** The default: no limits. */
export const defaultEvictions: Evictions = Object.freeze({
  perCall: 0,
  perQueueAndMinute: 0,
  minimumRunMs: 0,
});
