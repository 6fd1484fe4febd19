import type { Millis } from "../../base/time.js";

/** The delays and timeouts of the core, in ms. Override them in `createState`. */
export interface Timing {
  /**
   * How long the placeholders of a gang may wait to be replaced, in ms from when the first is
   * placed, unless the application sets its own timeout. Default: 15 minutes.
   */
  readonly placeholderTimeout: Millis;
  /**
   * In the profile `classic`: how long an application with one real allocation stays Starting
   * before it becomes Running, in ms. Default: 5 minutes.
   */
  readonly starting: Millis;
  /**
   * How long an application with nothing to run stays Waiting or Completing before it completes, in
   * ms. Default: 30 seconds.
   */
  readonly waiting: Millis;
  /**
   * In `classic` and `modern`: how old an ask that fits nowhere must be to reserve a node, in ms.
   * Default: 2 seconds.
   */
  readonly reservationDelay: Millis;
  /**
   * The longest that a node stays reserved for an ask, or nominated for a preemptor, in ms. Keep it
   * above the time that victims take to stop. Default: 2 hours.
   */
  readonly reservationWaitTimeout: Millis;
  /** The least time between failed searches for victims, in ms. Default: 15 seconds. */
  readonly preemptionRetry: Millis;
  /**
   * How long after a preemption an ask that is still pending may preempt again, in ms. Default: 0,
   * which means never. In `batch`, and for declared gangs, asks search again even at 0.
   */
  readonly preemptionAgain: Millis;
  /**
   * The starvation threshold: how long a blocked gang waits before it gets a reservation, in ms. In
   * `batch` it applies to any job that waits behind work without run-time limits, or for an
   * application slot. Default: 10 minutes.
   */
  readonly gangPatienceMs: Millis;
  /**
   * The run time that is assumed of work without a run-time limit, and so how long a new
   * reservation waits for such work, in ms. The other durations of reservations, such as those of
   * suspension and aging, are multiples of it. Default: 24 hours; 0 also means the default.
   */
  readonly gangClaimTimeoutMs: Millis;
  /** How long the record of a finished application is kept, in ms. Default: 3 days. */
  readonly expiry: Millis;
}

const second = 1000;
const minute = 60 * second;
const day = 24 * 60 * minute;

/** The default delays of all profiles. */
export const defaultTiming: Timing = Object.freeze({
  placeholderTimeout: 15 * minute,
  starting: 5 * minute,
  waiting: 30 * second,
  reservationDelay: 2 * second,
  reservationWaitTimeout: 120 * minute,
  preemptionRetry: 15 * second,
  preemptionAgain: 0,
  gangPatienceMs: 10 * minute,
  gangClaimTimeoutMs: day,
  expiry: 3 * day,
});

/** The longest duration that fits int64 nanoseconds: 292 years. */
export const longestTimeout: Millis = 9_223_372_036_854;
