import type { Millis } from "../core/base/time.js";
import { readDuration } from "../core/model/queue/duration.js";

/** A billion days. */
const tooLong = 8.64e16;

/** Parses a duration such as `90s` or `1.5h` to the nearest ms; undefined if it is invalid. */
export function parseDuration(text: string): Millis | undefined {
  const millis = readDuration(text) ?? tooLong;
  return millis < tooLong ? Math.round(millis) : undefined;
}
