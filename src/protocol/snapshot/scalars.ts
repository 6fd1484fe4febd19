import * as z from "zod";
import { frozenCopy } from "../../core/base/frozen-copy.js";
import {
  copyOf,
  isSumOfParts,
  noResources,
  type Resources,
} from "../../core/model/resources/resources.js";
import { isBounded } from "../bounded.js";
import { isPlainObject } from "../plain-object.js";

// Requests can bypass `decodeInput` and its size limits, so these schemas have no size limits.

/** A whole number of any size: a total may be beyond 2^53. */
export const whole = z.number().refine(Number.isInteger, "expected a whole number");

/** A non-negative whole number. */
export const count = whole.min(0);

/** Only devices have parts. A fraction of a core is a whole number of millicores. */
function isAmount([type, value]: [string, unknown]): boolean {
  if (Number.isInteger(value)) return true;
  return type !== "vcore" && typeof value === "number" && isSumOfParts(value);
}

/** Amounts by type, not copied, because the caller interns them. */
export const readAmounts = z.custom<Resources>(
  (value) => isPlainObject(value) && Object.entries(value).every(isAmount),
  "expected whole numbers by type",
);

/** Amounts by type, as the core keeps them. */
export const amounts = readAmounts.transform((record) =>
  Object.keys(record).length === 0 ? noResources : copyOf(record),
);

/** Text that the core keeps unchecked, so that a JavaScript caller may have passed any value. */
export const looseText = z.unknown().optional().transform(textOf);

/** Tags, not copied unless a value has to be converted to text. */
export const readTags = z
  .custom<Readonly<Record<string, unknown>>>(isPlainObject, "expected an object of strings")
  .transform((record) =>
    isAllText(record)
      ? record
      : Object.fromEntries(Object.entries(record).map(([key, value]) => [key, textOf(value)])),
  );

function isAllText(record: object): record is Readonly<Record<string, string>> {
  return Object.values(record).every((value) => typeof value === "string");
}

function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  return value == null || !isBounded(value) ? "" : JSON.stringify(value);
}

/** Tags and attributes, as the core keeps them. */
export const tags = readTags.transform(frozenCopy);

/** An object with these fields and no others, frozen. */
export function frozen<Shape extends Readonly<Record<string, z.ZodType>>>(shape: Shape) {
  return z.strictObject(shape).readonly();
}
