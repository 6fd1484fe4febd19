import type { Millis } from "../../core/base/time.js";

/** Whether the day or the month comes first in a date such as 01/02/2026. */
export type DateOrder = "dmy" | "mdy";

const months = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const clock = /(?:T|,? +|[-_])(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])m)?/i;
const zone = /^ ?(?:Z|UTC|GMT)?(?:([+-])(\d\d?)(?::?([0-5]\d))?)?(?: UTC)?( \d{4})?$/i;
const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? /i;
const yearFirst = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)$/;
const yearLast = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)\b/;
const dayFirst = /^(?<day>\d\d?)\.?[ -](?<month>[a-z]{3,9})\.?[ -](?<year>\d{4}|\d\d)$/i;
const monthFirst = /^(?<month>[a-z]{3,9})\.? +(?<day>\d\d?),? (?<year>\d{4})$/i;

/**
 * Parses a date with an optional time and offset. Without an offset it is UTC, so that results do
 * not depend on the machine.
 *
 * @param order  called only for a date such as 01/02/2026
 */
export function parseDate(text: string, order: () => DateOrder): Millis | undefined {
  if (text.length > 64) return undefined;
  const time = clock.exec(text);
  if (time === null) return parseDay(text, order);
  const [match, hours, minutes, seconds = "0", fraction = "", half] = time;
  const rest = zone.exec(text.slice(time.index + match.length));
  if (rest === null) return undefined;
  const [, sign, offsetHours = "0", offsetMinutes = "0", year = ""] = rest;
  const day = parseDay(text.slice(0, time.index) + year, order);
  const isValid = Number(hours) <= (half ? 12 : 24) && Number(minutes) < 60 && Number(seconds) < 61;
  if (day === undefined || !isValid) return undefined;
  const hour = half ? (Number(hours) % 12) + (half.toLowerCase() === "p" ? 12 : 0) : Number(hours);
  const offset = (sign === "-" ? -1 : 1) * (Number(offsetHours) * 60 + Number(offsetMinutes));
  const millis = Number(seconds) * 1000 + Number(fraction.padEnd(3, "0").slice(0, 3));
  return day + (hour * 60 + Number(minutes) - offset) * 60_000 + millis;
}

/** Whether a timestamp is in the years 1980 to 2199. Others are offsets, not calendar times. */
export function isCalendarTime(at: Millis): boolean {
  return at >= Date.UTC(1980, 0) && at < Date.UTC(2200, 0);
}

/** The order that a date proves by a number above 12, or implies by its dots. */
export function findDateOrder(text: string): DateOrder | undefined {
  const [, first, mark, second] = yearLast.exec(text) ?? [];
  if (Number(second) > 12) return "mdy";
  return Number(first) > 12 || mark === "." ? "dmy" : undefined;
}

function parseDay(text: string, order: () => DateOrder): Millis | undefined {
  const iso = yearFirst.exec(text);
  if (iso !== null) return midnightOf(Number(iso[1]), Number(iso[2]), Number(iso[3]));
  const [match, first, mark, second, last = ""] = yearLast.exec(text) ?? [];
  // In 26-03-02 the year could be at either end.
  if (match === text && (mark !== "-" || last.length === 4)) {
    const [day, month] = order() === "dmy" ? [first, second] : [second, first];
    return midnightOf(Number(last), Number(month), Number(day));
  }
  const bare = text.replace(weekday, "");
  const { year, month = "", day } = (dayFirst.exec(bare) ?? monthFirst.exec(bare))?.groups ?? {};
  return midnightOf(Number(year), months.indexOf(month.slice(0, 3).toLowerCase()) + 1, Number(day));
}

function midnightOf(year: number, month: number, day: number): Millis | undefined {
  const at = Date.UTC(year < 70 ? 2000 + year : year, month - 1, day);
  // Date.UTC turns 30 February into a day in March.
  return new Date(at).getUTCMonth() === month - 1 ? at : undefined;
}
