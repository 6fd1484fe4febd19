import type { Millis } from "../../core/base/time.js";

/** A record whose empty fields are omitted. */
export type NonEmpty<Fields> = { readonly [Name in keyof Fields]?: NonNullable<Fields[Name]> };

/** Omits undefined, null, false, 0, and empty strings, lists and records. */
export function omitEmpty<Fields extends object>(fields: Fields): NonEmpty<Fields> {
  const said: { [Name in keyof Fields]?: NonNullable<Fields[Name]> } = {};
  for (const name in fields) {
    const value = fields[name];
    if (saysSomething(value)) said[name] = value;
  }
  return said;
}

function saysSomething<Value>(value: Value): value is NonNullable<Value> {
  if (typeof value === "object" && value !== null) return Object.keys(value).length > 0;
  return Boolean(value);
}

/**
 * Converts ms to nanoseconds. The result may exceed the safe integer range, but its JSON text is
 * exact because the last six digits are 0. `Math.round(nanos / 1e6)` converts it back.
 */
export function nanosOf(ms: Millis): number {
  return ms * 1e6;
}
