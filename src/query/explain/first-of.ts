import type { Order } from "../../core/base/order.js";

/**
 * The first `count` items in order, without a full sort.
 *
 * @param matches  a filter, called only for items that would be among the first
 */
export function firstOf<Item>(
  items: Iterable<Item>,
  order: Order<Item>,
  count: number,
  matches: (item: Item) => boolean = () => true,
): Item[] {
  const first: Item[] = [];
  for (const item of items) {
    const last = first.at(-1);
    if (first.length === count && last !== undefined && order(item, last) > 0) continue;
    if (!matches(item)) continue;
    first.splice(placeOf(item, first, order), 0, item);
    if (first.length > count) first.pop();
  }
  return first;
}

function placeOf<Item>(item: Item, sorted: readonly Item[], order: Order<Item>): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = sorted[middle];
    if (other !== undefined && order(other, item) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
