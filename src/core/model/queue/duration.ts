import type { Millis } from "../../base/time.js";
import { longestTimeout } from "../profile/timing.js";

/** Go's units, which YuniKorn accepts, and days. The two forms of micro look alike. */
const units: Readonly<Record<string, number>> = Object.freeze({
  ns: 1e-6,
  us: 1e-3,
  "\u00b5s": 1e-3,
  "\u03bcs": 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
});
// A number must match in only one way, or else an invalid text takes exponential time.
const part = `([0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)(${Object.keys(units).join("|")})`;
const longestText = 100;

/** The syntax of every duration that a user types, as a regular expression. */
export const durationPattern: string = `^(?:0|\\+?(?:${part})+)$`;

/** Reads a duration such as `1h30m` or `1.5d`, in ms and not rounded; undefined if invalid. */
export function readDuration(text: string): number | undefined {
  if (text.length > longestText || !new RegExp(durationPattern).test(text)) return undefined;
  let total = 0;
  for (const [, digits, unit = ""] of text.matchAll(new RegExp(part, "g"))) {
    const amount = Number(digits);
    // Days are converted by way of hours, because stored traces depend on that rounding.
    total += unit === "d" ? amount * 24 * 3_600_000 : amount * (units[unit] ?? 0);
  }
  return total;
}

/** Parses the duration of a queue property, rounded up to ms; undefined if invalid or too long. */
export function parseLongDuration(text: string): Millis | undefined {
  const millis = readDuration(text) ?? Infinity;
  return millis <= longestTimeout ? Math.ceil(millis) : undefined;
}

/**
 * Parses a delay in ms; undefined if invalid. As in YuniKorn, a delay is positive and has no days.
 */
export function parseDelay(text: string): Millis | undefined {
  return text.includes("d") ? undefined : parseLongDuration(text) || undefined;
}
