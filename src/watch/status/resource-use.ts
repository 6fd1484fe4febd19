import { ascending } from "../../core/base/order.js";
import { isAccelerator } from "../../core/model/partition/default-node-sort.js";
import { type Resources, typesOf } from "../../core/model/resources/resources.js";
import { renderPercent } from "../../query/render-amount.js";
import { type Html, html } from "./html.js";

/** Lists the types of some resources: accelerators first, then cores, memory and the rest. */
export function gpusFirst(resources: Resources): string[] {
  const rank = (type: string): number =>
    isAccelerator(type) ? -1 : ["vcore", "memory", ""].findIndex((part) => type.includes(part));
  return typesOf(resources).toSorted(ascending(rank));
}

/**
 * Renders a bar of a resource's use.
 *
 * @param layers  the amount up to which each CSS class is drawn; a later one covers an earlier one
 */
export function renderBar(
  used: number,
  capacity: number,
  layers: Readonly<Record<string, number | undefined>>,
): Html {
  const share = (amount: number): number => Math.min(1, amount / Math.max(1, capacity));
  const parts = Object.entries(layers).map(
    ([name, amount]) =>
      amount !== undefined &&
      html`<i class="${name}" style="width: ${(100 * share(amount)).toFixed(1)}%"></i>`,
  );
  return html`<div class="bar" role="img" aria-label="${renderPercent(share(used), 1)}">${parts}</div>`;
}
