import type * as z from "zod";
import { parseJson } from "./parse-json.js";

/** An object that the API server would have rejected. */
export class InvalidObject extends Error {}

/** Keeps the fields that a schema names; null counts as absent. Throws `InvalidObject`. */
export function parseObject<Value>(schema: z.ZodType<Value>, object: unknown): Value {
  return parseWithNulls(schema, parseJson(JSON.stringify(object)));
}

/** Keeps the fields that a schema names, where null is a value. Throws `InvalidObject`. */
export function parseWithNulls<Value>(schema: z.ZodType<Value>, object: unknown): Value {
  const parsed = schema.safeParse(object);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new InvalidObject(`${issue?.path.join(".")}: ${issue?.message}`);
}
