import * as z from "zod";
import { type Resources, resourcesOf } from "../../core/model/resources/resources.js";
import { atMost } from "../at-most.js";
import { entriesOf } from "./records.js";
import { report } from "./report.js";
import { integerOf } from "./scalars.js";

/** Decodes amounts by type. Zero and negative ones pass, because the core validates them. */
export const resources = resourcesFrom(Number.MIN_SAFE_INTEGER);

/** Also passes quantities above 2^53 - 1, rounded, so that the core rejects them with a code. */
export const anyResources = resourcesFrom(Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);

/** A node's capacity: no negative quantities. */
export const capacity = resourcesFrom(0);

function resourcesFrom(least: number, most = Number.MAX_SAFE_INTEGER) {
  return z.unknown().transform((value, context): Resources => {
    const amounts: [string, number][] = [];
    for (const [type, given] of entriesOf(value, atMost.types, context)) {
      const amount = integerOf(given) ?? Number.NaN;
      const fault = faultOf(type, amount, least, most);
      if (fault === null) amounts.push([type, amount]);
      else report(context, "BAD_QUANTITY", fault, [type]);
    }
    return resourcesOf(amounts);
  });
}

function faultOf(type: string, amount: number, least: number, most: number): string | null {
  if (type === "" || type.length > atMost.id) return "invalid resource name";
  if (Number.isNaN(amount)) return "expected a whole number";
  if (Math.abs(amount) > most) return "beyond 2^53 - 1";
  return amount < least ? "below 0" : null;
}
