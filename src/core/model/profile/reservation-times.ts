import type { Millis } from "../../base/time.js";
import type { Timing } from "./timing.js";

// The durations that follow from `gangClaimTimeoutMs`. The examples use its default of a day.

/** How long a new reservation waits for work without a limit before it lapses. */
export function reservationLapseMs({ gangClaimTimeoutMs }: Timing): Millis {
  return gangClaimTimeoutMs;
}

/** The run time assumed of work with neither a limit nor a prediction. */
export function defaultRunTimeMs({ gangClaimTimeoutMs }: Timing): Millis {
  return gangClaimTimeoutMs;
}

/** The longest run time that is predicted for work without a limit. */
export function predictionCapMs({ gangClaimTimeoutMs }: Timing): Millis {
  return gangClaimTimeoutMs;
}

/**
 * How long a holder lets work pass on an assumed run time (a day) and on a predicted one (a week).
 * After that only declared limits count, so wrong predictions cannot starve it.
 */
export function trustMs({ gangClaimTimeoutMs }: Timing, basis: "assumed" | "predicted"): Millis {
  return (basis === "assumed" ? 1 : 7) * gangClaimTimeoutMs;
}
