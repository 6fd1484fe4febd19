import type { Resources } from "../../model/resources/resources.js";
import { type Refusal, refusal } from "../messages/refusal.js";

/** What is answered to an amount that could not be added up. Source: Q-06, L-20. */
export const inexact = refusal("QUANTITY_OVERFLOW", "a quantity is not an integer up to 2^53 - 1");

/** Why nobody can have the size that a member is to have, or undefined. */
export function refuseSize(resources: Resources): Refusal | undefined {
  const refused = refuseAmounts(resources);
  if (refused !== undefined) return refused;
  if (Object.values(resources).some((amount) => amount !== 0)) return undefined;
  return refusal("NO_RESOURCES", "allocation contains no resources");
}

/** Why nothing can hold such amounts, or undefined. */
export function refuseAmounts(resources: Resources): Refusal | undefined {
  const amounts = Object.values(resources);
  if (amounts.some((amount) => amount < 0)) {
    return refusal("NEGATIVE_RESOURCES", "allocation contains negative resources");
  }
  return amounts.every(Number.isSafeInteger) ? undefined : inexact;
}
