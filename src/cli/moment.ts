import * as z from "zod";
import type { Millis } from "../core/base/time.js";
import { parseDuration } from "../protocol/duration.js";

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

/**
 * Resolves a point in a recording to a timestamp.
 *
 * @param moment  undefined for the end
 * @param beginsAt  the start of the recording
 */
export function instantOf(moment: Moment | undefined, beginsAt: Millis): Millis {
  if (moment === undefined) return Number.MAX_SAFE_INTEGER;
  return moment.kind === "span" ? beginsAt + moment.span : moment.at;
}

/** Formats a timestamp so that `parseMoment` accepts it. */
export function renderInstant(at: Millis): string {
  return new Date(at).toISOString();
}
