import type { Millis } from "../../core/base/time.js";
import { parseDuration } from "../../protocol/duration.js";

/** The character before the fraction of a number. */
export type DecimalMark = "." | ",";

/** The length of each time unit. A number without a unit is in seconds. */
export const timeUnits: ReadonlyMap<string, Millis> = new Map([
  ["", 1000],
  ["ns", 1e-6],
  ["us", 1e-3],
  ["ms", 1],
  ["s", 1000],
  ["m", 60_000],
  ["min", 60_000],
  ["h", 3_600_000],
  ["d", 86_400_000],
]);

/** A number with an exponent has no grouping. */
const notations = {
  ".": /^[+-]?(?:\d*|[1-9]\d{0,2}(?:[, '’]\d{3})+(?!.*e))(?:\.\d+)?(?<=\d)(?:e[+-]?\d{1,3})?$/i,
  ",": /^[+-]?(?:\d*|[1-9]\d{0,2}(?:[. '’]\d{3})+(?!.*e))(?:,\d+)?(?<=\d)(?:e[+-]?\d{1,3})?$/i,
} as const;

/** The decimal mark that a number proves: 1,5 and 1.234,5 do, 1,234 does not. */
export function findDecimalMark(text: string): DecimalMark | undefined {
  const hasPoint = notations["."].test(text);
  if (hasPoint === notations[","].test(text)) return undefined;
  return hasPoint ? "." : ",";
}

/**
 * Rewrites a number with a decimal point and without grouping; undefined if it is not a number.
 *
 * @param decide  called only for a number such as 1,234 or 1.234
 */
export function plainNumber(text: string, decide: () => DecimalMark): string | undefined {
  if (text.length > 40) return undefined;
  if (/^\d+$/.test(text)) return text;
  const proven = findDecimalMark(text);
  if (proven === undefined && !notations["."].test(text)) return undefined;
  const mark = proven ?? (/[.,]/.test(text) ? decide() : ".");
  return text.replaceAll(/[., '’]/g, (found) => (found === mark ? "." : ""));
}

/** Splits `16 GiB` into its number and its unit. */
export function splitUnit(text: string): readonly [number: string, unit: string] {
  const [, number = text, unit = ""] = /^(.{0,40}\d) ?([a-z]{1,3})$/i.exec(text) ?? [];
  return [number, unit];
}

const clock = /^(?:(\d{1,5})(?:-| days?,? ))?(\d{1,5}):(\d\d)(?::(\d\d))?(?:\.\d{1,9})?$/;

/**
 * Parses `1h30m`, `01:30:00`, `1-02:03:04` or `1 day, 2:03:04`.
 *
 * @param unit  `h` or `m`: the unit of the first part of `01:30`, which is otherwise rejected
 */
export function parseClock(text: string, unit: string): Millis | undefined {
  const [match, days, first, second, third] = clock.exec(text) ?? [];
  if (match === undefined) return parseDuration(text.replaceAll(/(?<=[a-z]) /g, ""));
  const pair = Number(first) * 60 + Number(second);
  if (days === undefined && third === undefined && unit !== "h") {
    return unit === "m" ? pair * 1000 : undefined;
  }
  return ((Number(days ?? 0) * 1440 + pair) * 60 + Number(third ?? 0)) * 1000;
}
