import * as z from "zod";
import { atMost } from "../at-most.js";
import { isPlainObject } from "../plain-object.js";
import { report, reportAll } from "./report.js";

/** Requires a schema for every field of a type, including optional ones. */
export type Fields<T> = { readonly [Key in keyof T]-?: z.ZodType };

type Settled<T> = { readonly [Key in keyof T]: Exclude<T[Key], undefined> };

/** An object with these fields and no others, frozen; `undefined` counts as absent. */
export function strict<Shape extends Readonly<Record<string, z.ZodType>>>(shape: Shape) {
  return z.strictObject(shape).transform(settle);
}

/** A frozen list. The length is checked first, and validation stops after too many errors. */
export function list<Item>(item: z.ZodType<Item, unknown>, longest: number) {
  return z.unknown().transform((value, context): readonly Item[] => {
    if (!Array.isArray(value) || value.length > longest) {
      if (Array.isArray(value)) report(context, "TOO_MANY", `more than ${longest} items`);
      else report(context, "BAD_TYPE", "expected a list");
      return z.NEVER;
    }
    const items: Item[] = [];
    for (let i = 0; i < value.length && context.issues.length < atMost.issues; i++) {
      const parsed = item.safeParse(value[i]);
      if (parsed.success) items.push(parsed.data);
      else reportAll(context, parsed.error, [i]);
    }
    return Object.freeze(items);
  });
}

/** A frozen string record without a prototype. Any key is safe, including `__proto__`. */
export function texts(most: number, longestKey: number, longestText: number) {
  return z.unknown().transform((value, context): Readonly<Record<string, string>> => {
    const record: Record<string, string> = Object.create(null);
    for (const [key, field] of entriesOf(value, most, context)) {
      if (typeof field !== "string") report(context, "BAD_TYPE", "expected a string", [key]);
      else if (field.length > longestText) report(context, "TOO_LONG", "too long", [key]);
      else if (key.length > longestKey) report(context, "TOO_LONG", "name too long", [key]);
      else record[key] = field;
    }
    return Object.freeze(record);
  });
}

/**
 * Yields the fields of a plain object, or reports that it is not one. Stops after too many errors.
 */
export function* entriesOf(
  value: unknown,
  most: number,
  context: z.RefinementCtx,
): Generator<readonly [string, unknown]> {
  if (!isPlainObject(value)) return report(context, "BAD_TYPE", "expected an object");
  const keys = Object.keys(value);
  if (keys.length > most) return report(context, "TOO_MANY", `more than ${most} fields`);
  for (const key of keys) {
    if (context.issues.length >= atMost.issues) return;
    yield [key, value[key]];
  }
}

/** Returns a record frozen, and without the fields that are undefined. */
export function settle<T extends object>(fresh: T): Settled<T> {
  const fields = Object.entries(fresh);
  const settled = fields.some(([, field]) => field === undefined)
    ? Object.fromEntries(fields.filter(([, field]) => field !== undefined))
    : fresh;
  // The compiler cannot prove that exactly the undefined fields were omitted.
  return Object.freeze(settled) as Settled<T>;
}
