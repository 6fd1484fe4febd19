import type { Sum } from "../../model/resources/amounts.js";
import type { ScoredNode } from "./index.js";

/**
 * The fraction of a node's free capacity that an ask would leave, summed over types. The ask
 * reserves the node with the smallest value.
 */
export function spareCapacity(
  { total, allocated, occupied }: ScoredNode,
  { types, amounts }: Sum,
): number {
  const spare: number[] = [];
  total.forEach((capacity, type) => {
    const free = capacity - (allocated[type] ?? 0) - (occupied[type] ?? 0);
    const wanted = amounts[types.indexOf(type)] ?? 0;
    if (free > wanted) spare.push((free - wanted) / free);
  });
  // Ascending, so that the sum does not depend on the numbers of the types.
  return spare.length < 2 ? (spare[0] ?? 0) : spare.sort((a, b) => a - b).reduce((a, b) => a + b);
}
