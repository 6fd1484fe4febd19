import type { Millis } from "../../core/base/time.js";
import type { JobProgress } from "./job-progress.js";
import { indexOf } from "./job-requests.js";
import type { Attempt } from "./member.js";
import { wholeJob } from "./retries.js";

/** A job fails after this many early losses in a row, since it may be what kills its machines. */
export const maxEarlyLosses = 5;
/** A loss after a longer run, as of a spot machine, starts the count again. */
const earlyMs = 10 * 60_000;

/** The counts after these attempts were lost together. A job that restarts whole has one count. */
export function countLosses(
  before: JobProgress["losses"],
  lost: readonly Attempt[],
  now: Millis,
): Record<string, number> {
  const counts = { ...before };
  for (const { spec, key, placedAt } of lost) {
    const scope = spec.restart === "all" ? wholeJob : indexOf(key);
    if (now - placedAt < earlyMs) counts[scope] = (before?.[scope] ?? 0) + 1;
    else delete counts[scope];
  }
  return counts;
}
