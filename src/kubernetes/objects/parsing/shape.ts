import { isPlainObject } from "../../../protocol/plain-object.js";

/** A type guard for untrusted input. */
export type Shape<Value> = (value: unknown) => value is Value;

/** Any text. */
export const text: Shape<string> = (value) => typeof value === "string";

/** A number that is not infinite. */
export const number: Shape<number> = (value): value is number => Number.isFinite(value);

/** One of two forms. */
export function either<A, B>(a: Shape<A>, b: Shape<B>): Shape<A | B> {
  return (value): value is A | B => a(value) || b(value);
}

/** A field that may be absent. */
export function maybe<Value>(shape: Shape<Value>): Shape<Value | undefined> {
  return (value): value is Value | undefined => value === undefined || shape(value);
}

/** A record with any names, whose values have one form. */
export function recordOf<Value>(shape: Shape<Value>): Shape<Readonly<Record<string, Value>>> {
  return (value): value is Readonly<Record<string, Value>> =>
    isPlainObject(value) && Object.values(value).every(shape);
}

/** The form of each field of a type. */
export type FieldsOf<Value> = { readonly [Name in keyof Value]-?: Shape<Value[Name]> };

/** A record with these fields; others do not matter. */
export function fieldsOf<Value>(fields: FieldsOf<Value>): Shape<Value> {
  const shapes = Object.entries<Shape<unknown>>(fields);
  return (value): value is Value =>
    isPlainObject(value) && shapes.every(([name, shape]) => shape(value[name]));
}
