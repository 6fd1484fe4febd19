import * as z from "zod";
import type { Millis } from "../../core/base/time.js";
import { parseDuration } from "../../protocol/duration.js";

/** A point in a recording: an offset from its start, or a timestamp. */
export type Moment =
  | { readonly kind: "span"; readonly span: Millis }
  | { readonly kind: "instant"; readonly at: Millis };

const instant = z.iso.datetime({ offset: true });

/** Parses `1h30m` or `2026-12-21T08:30:00Z`; undefined if the text is neither. */
export function parseMoment(text: string): Moment | undefined {
  const span = parseDuration(text);
  if (span !== undefined) return { kind: "span", span };
  return instant.safeParse(text).success ? { kind: "instant", at: Date.parse(text) } : undefined;
}

/** How the times of a recording or a simulation relate to the calendar. */
export interface Timeline {
  /** The time of the first call. */
  readonly beginsAt: Millis;
  /** The calendar time of time 0: 0 for a real clock, undefined for a simulation without dates. */
  readonly calendarStartAt: Millis | undefined;
}

/** The error for a time that a recording does not cover. Its message follows the file's name. */
export class TimeError extends Error {}

/**
 * The earliest time that counts as a real date. The times of a simulation without dates are printed
 * as dates from 1970, and may be given as such.
 */
export const firstRealDate: Millis = Date.UTC(2000, 0);

/**
 * Resolves a point in a recording to the scheduler's time. Throws `TimeError`.
 *
 * @param moment  undefined for the end
 */
export function instantOf(
  moment: Moment | undefined,
  { beginsAt, calendarStartAt }: Timeline,
): Millis {
  if (moment === undefined) return Number.MAX_SAFE_INTEGER;
  if (moment.kind === "span") return beginsAt + moment.span;
  if (calendarStartAt !== undefined && moment.at >= calendarStartAt)
    return moment.at - calendarStartAt;
  if (moment.at < firstRealDate) return moment.at;
  throw new TimeError(
    calendarStartAt === undefined
      ? "has no dates; give an offset from its start, such as 2h30m"
      : `starts later, at ${renderInstant(calendarStartAt)}`,
  );
}

/** Formats a timestamp so that `parseMoment` accepts it. */
export function renderInstant(at: Millis): string {
  return new Date(at).toISOString();
}
