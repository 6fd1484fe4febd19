import type { Amounts, Sum } from "../../model/resources/amounts.js";
import type { ScoredNode } from "./index.js";

/** The dominant share of a size, relative to the cluster's capacity. */
export function shareOf({ types, amounts }: Sum, cluster: Amounts): number {
  let largest = 0;
  types.forEach((type, i) => {
    const total = cluster[type] ?? 0;
    if (total > 0) largest = Math.max(largest, (amounts[i] ?? 0) / total);
  });
  return largest;
}

/** A node's free capacity after a placement, as a sum of fractions of its capacity. */
export function leftOver(
  { total, allocated, occupied }: ScoredNode,
  { types, amounts }: Sum,
): number {
  let left = 0;
  total.forEach((capacity, type) => {
    if (capacity === 0) return;
    const taken = amounts[types.indexOf(type)] ?? 0;
    left += (capacity - (allocated[type] ?? 0) - (occupied[type] ?? 0) - taken) / capacity;
  });
  return left;
}
