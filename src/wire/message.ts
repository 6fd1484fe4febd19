import * as z from "zod";
import { atMost } from "../protocol/at-most.js";
import { anyResources } from "../protocol/input/quantities.js";
import { list, settle } from "../protocol/input/records.js";
import { report } from "../protocol/input/report.js";
import { int32, int64Millis } from "../protocol/input/scalars.js";
import { isPlainObject } from "../protocol/plain-object.js";

/**
 * A message in the JSON form of protocol buffers, frozen: null is absent, and a field that is not
 * in the shape is ignored, whatever it holds.
 */
export function message<Shape extends Readonly<Record<string, z.ZodType>>>(shape: Shape) {
  const names = Object.keys(shape);
  const known = z.preprocess((value, context) => {
    if (!isPlainObject(value)) {
      report(context, "BAD_TYPE", "expected an object");
      return z.NEVER;
    }
    if (names.every((name) => value[name] !== null)) return value;
    const given = names.filter((name) => value[name] !== null);
    return Object.fromEntries(given.map((name) => [name, value[name]]));
  }, z.object(shape));
  return known.transform(settle);
}

/** A list of messages. An absent one is read as empty. */
export function listOf<Item>(item: z.ZodType<Item, unknown>) {
  return list(item, atMost.requests).default([]);
}

/** The messages of a list, frozen, each with the kind that its list stands for. */
export function allOf<const Kind extends string, Fields extends object>(
  kind: Kind,
  fields: readonly Fields[],
) {
  return fields.map((one) => Object.freeze({ kind, ...one }));
}

/** An enum by name or number. Enums of proto3 are open: an unknown number reads as the first. */
export function oneOf<const Name extends string>(names: readonly [Name, ...Name[]]) {
  const named = (value: unknown): unknown =>
    typeof value === "number" && (value | 0) === value ? (names[value] ?? names[0]) : value;
  return z.preprocess(named, z.enum(names)).default(names[0]);
}

/** An int64: a number, a bigint, or a JSON number in quotes such as "1e3". */
export const wireInt64 = z.preprocess(unquote, int64Millis);

/** An int32, in the same notations. */
export const wireInt32 = wireInt64.pipe(int32);

function unquote(value: unknown): unknown {
  if (typeof value !== "string" || value.length > atMost.digits) return value;
  return /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(value) ? Number(value) : value;
}

/**
 * A Resource, `{ resources: { memory: { value: "5" } } }`, or plain amounts by type. Any integer
 * passes: the core rejects those that are too large.
 */
export const resource = z.preprocess(plainAmounts, anyResources);

function plainAmounts(value: unknown): unknown {
  if (!isPlainObject(value)) return value;
  const inner = value["resources"];
  const amounts = typeof inner === "object" ? (inner ?? {}) : value;
  if (!isPlainObject(amounts)) return amounts;
  return Object.fromEntries(
    Object.entries(amounts).map(([type, quantity]) => [
      type,
      unquote(isPlainObject(quantity) ? (quantity["value"] ?? 0) : quantity),
    ]),
  );
}
