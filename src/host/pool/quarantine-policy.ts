import type { Millis } from "../../core/base/time.js";

/** A later failure says little about the machine or device. */
export const quickFailureMs = 60_000;
/** A member that has run for this long has worked, and a failure is forgotten after it. */
export const longMs = 10 * 60_000;
/** A quarantine takes this many quick failures in a row. */
export const drainAt = 3;
/** Long enough to see whether the members elsewhere fail as well. */
export const observationMs = 10_000;

/** The length of a pause after this many earlier ones: 10s, 1m, and then doubling up to 30m. */
export function pauseAfter(pauses: number): Millis {
  return pauses === 0 ? observationMs : Math.min(2 ** (pauses - 1), 30) * 60_000;
}
