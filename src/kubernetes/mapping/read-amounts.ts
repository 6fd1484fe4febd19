import type { Quantity, Resources, ResourceType } from "../../core/model/resources/resources.js";
import { resourcesOf } from "../../core/model/resources/resources.js";
import type { Quantities } from "./pod-object.js";
import { quote } from "./quote.js";
import { readQuantity } from "./read-quantity.js";

/** Takes a sentence for people about what is wrong. */
export type Report = (sentence: string) => void;

/**
 * Amounts of Kubernetes in base units of the core; 0 is left out. What is no amount is reported
 * and left out.
 *
 * @param whose  begins the sentence: `Container "main"`
 */
export function readAmounts(given: Quantities = {}, subject: string, report: Report): Resources {
  return resourcesOf(readEach(given, subject, report));
}

/** The same with what is 0, which means something in a quota. */
export function readEach(
  given: Quantities,
  subject: string,
  report: Report,
): readonly (readonly [ResourceType, Quantity])[] {
  return Object.entries(given).flatMap(([name, amount]) => {
    const quantity = readQuantity(amount, name === "cpu" ? 3 : 0);
    if (quantity !== undefined && name !== "vcore") return [[typeOf(name), quantity]];
    report(`${subject}: ${quote(amount)} is no amount of ${quote(name)}.`);
    return [];
  });
}

/** The core counts vcore, in thousandths, where Kubernetes says cpu. */
function typeOf(name: string): ResourceType {
  return name === "cpu" ? "vcore" : name;
}
