import * as z from "zod";
import { atMost } from "../at-most.js";
import { report } from "./report.js";

/** A string of limited length. The core decides whether it may be empty. */
export function text(longest: number): z.ZodString {
  return z.string().max(longest);
}

/** An id that may be empty, because the core then rejects it with a code. */
export const anyID = text(atMost.id);

/** An id that must not be empty. */
export const givenID = text(atMost.id).min(1);

/** A 32-bit integer. */
export const int32 = z.int32().transform(withoutMinusZero);

/** A safe integer. */
export const int53 = z.int().transform(withoutMinusZero);

/**
 * An int64 duration in ms: number, bigint or decimal string. Values above 2^53 are rounded; they
 * exceed every meaningful duration.
 */
export const int64Millis = z.unknown().transform((value, context): number => {
  const span = integerOf(value);
  if (span !== undefined) return span;
  report(context, "BAD_TYPE", "expected a whole number");
  return z.NEVER;
});

/** Converts a number, bigint or decimal string to an integer; undefined if it is not one. */
export function integerOf(value: unknown): number | undefined {
  const number = typeof value === "number" ? value : numberOf(value);
  return Number.isInteger(number) ? withoutMinusZero(number) : undefined;
}

function numberOf(value: unknown): number {
  if (typeof value === "bigint") return Number(value);
  const decimal =
    typeof value === "string" && value.length <= atMost.digits && /^-?[0-9]+$/.test(value);
  return decimal ? Number(value) : Number.NaN;
}

function withoutMinusZero(number: number): number {
  return number + 0;
}
