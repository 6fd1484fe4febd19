import type { Millis } from "../../base/time.js";

/**
 * The usage of one child queue beyond its guarantee, as a fraction of the parent's capacity.
 * Without `fairshare.halflife` it is the deviation from the fair share, and may be negative. The
 * record changes only when that usage does, so calls in between add no rounding.
 */
export interface PastUsage {
  /** The child, which may be a dynamic queue that has been removed since. */
  readonly path: string;
  /** When its usage last changed, in ms. */
  readonly changedAt: Millis;
  /** The exponential moving average at `changedAt`. */
  readonly average: number;
  /** The usage since `changedAt`. */
  readonly level: number;
}

/** The moving average at `now`. */
export function averageAt(
  { changedAt, average, level }: PastUsage,
  now: Millis,
  halfLifeMs: Millis,
): number {
  const kept = decay(Math.max(0, now - changedAt) / halfLifeMs);
  return average * kept + level * (1 - kept);
}

/** 2 to the power of `-halfLives`, as a Taylor series: `pow` and `exp` differ between engines. */
export function decay(halfLives: number): number {
  if (halfLives >= 64) return 0;
  const whole = Math.floor(halfLives);
  const exponent = (halfLives - whole) * Math.LN2;
  let growth = 1;
  for (let term = 16; term > 0; term--) growth = 1 + (growth * exponent) / term;
  for (let i = 0; i < whole; i++) growth *= 2;
  return 1 / growth;
}
