import type { Quantity, Resources, ResourceType } from "../../../core/model/resources/resources.js";
import { resourcesOf } from "../../../core/model/resources/resources.js";
import type { Quantities } from "./pod-object.js";
import { quote } from "./quote.js";
import { readQuantity } from "./read-quantity.js";

/** Receives a sentence that describes a problem. */
export type Report = (sentence: string) => void;

/**
 * Converts Kubernetes quantities to the core's units: `cpu` becomes `vcore`, in thousandths. Zeros
 * are dropped, and invalid quantities are reported and dropped.
 *
 * @param subject  begins the report: `Container "main"`
 */
export function readAmounts(given: Quantities = {}, subject: string, report: Report): Resources {
  return resourcesOf(readEach(given, subject, report));
}

/** Like `readAmounts`, but keeps zeros, which matter in a quota. */
export function readEach(
  given: Quantities,
  subject: string,
  report: Report,
): readonly (readonly [ResourceType, Quantity])[] {
  return Object.entries(given).flatMap(([name, amount]) => {
    const quantity = readQuantity(amount, name === "cpu" ? 3 : 0);
    if (quantity !== undefined && name !== "vcore") return [[typeOf(name), quantity]];
    report(`${subject}: ${quote(amount)} is not a valid quantity of ${quote(name)}.`);
    return [];
  });
}

function typeOf(name: string): ResourceType {
  return name === "cpu" ? "vcore" : name;
}
