import * as z from "zod";
import { readExactQuantity } from "../parsing/read-quantity.js";

/** A quantity, kept as text so that it stays exact and plain JSON. */
export const quantity = z
  .union([z.string(), z.number()])
  .transform(String)
  .refine((text) => readExactQuantity(text) !== undefined, "Invalid quantity");

/** A list that may be absent. */
export function listOf<Item extends z.ZodType>(item: Item): z.ZodDefault<z.ZodArray<Item>> {
  return z.array(item).default([]);
}

/** The schema of a list of `SelectorSpec`. */
export const selectors = listOf(z.object({ cel: z.object({ expression: z.string() }).optional() }));

/** The schema of a list of `Configuration`. */
export const configurations = listOf(z.looseObject({ requests: z.array(z.string()).optional() }));

/** A taint of a device. */
export const taint = z.object({
  key: z.string(),
  value: z.string().optional(),
  effect: z.string(),
});

/** The first field of an object that its schema does not name. */
export function findUnknownField(object: object, { shape }: z.ZodObject): string | undefined {
  return Object.keys(object).find((field) => !Object.hasOwn(shape, field));
}
