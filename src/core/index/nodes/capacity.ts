import type { Sum } from "../../model/resources/amounts.js";
import type { IndexedNode } from "./node-index.js";

/**
 * Whether a size fits a node's free capacity, even if the node is unschedulable. A node has 0 of a
 * type that it does not name.
 */
export function fitsOn(node: IndexedNode, { types, amounts }: Sum): boolean {
  for (let i = 0; i < types.length; i++) {
    if ((amounts[i] ?? 0) > freeOn(node, types[i] ?? 0)) return false;
  }
  return true;
}

/** Whether a size would fit a node with only its foreign allocations. */
export function couldHold(
  { total, occupied }: Pick<IndexedNode, "total" | "occupied">,
  { types, amounts }: Sum,
): boolean {
  return types.every((type, i) => (amounts[i] ?? 0) <= (total[type] ?? 0) - (occupied[type] ?? 0));
}

/** A node's free amount of a type; negative if it is overcommitted. */
export function freeOn({ total, allocated, occupied }: IndexedNode, type: number): number {
  return (total[type] ?? 0) - (allocated[type] ?? 0) - (occupied[type] ?? 0);
}
