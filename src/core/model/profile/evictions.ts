import type { Millis } from "../../base/time.js";

/** Limits on preemption. Override them in `createState`. Source: C-150. */
export interface Evictions {
  /** Victims per call; 0: unlimited. */
  readonly perCall: number;
  /** Victims per leaf queue and minute; 0: unlimited. */
  readonly perQueueAndMinute: number;
  /** How long an allocation runs before it can be preempted. */
  readonly minimumRunMs: Millis;
}

/** The default: no limits. */
export const defaultEvictions: Evictions = Object.freeze({
  perCall: 0,
  perQueueAndMinute: 0,
  minimumRunMs: 0,
});
