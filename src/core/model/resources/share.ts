import { compare } from "../../base/order.js";
import type { Amounts } from "./amounts.js";

/**
 * A queue's dominant share. Each type is measured against `guaranteed`, or else `fairMax`, and is
 * ignored if neither names it.
 */
export function fairShare(
  allocated: Amounts,
  guaranteed: QuotaAmounts | null,
  fairMax: QuotaAmounts | null,
): number {
  let largest = 0;
  for (let type = 0; type < allocated.length; type++) {
    const used = allocated[type] ?? 0;
    const base = guaranteed?.[type] ?? fairMax?.[type];
    if (used < 0 || base === undefined) continue;
    const share = base <= 0 ? Number(used > 0) : used / base;
    if (share > largest) largest = share;
  }
  return largest;
}

/** Maximums or guarantees by interned type. A hole or undefined means unset. */
export type QuotaAmounts = readonly (number | undefined)[];

/**
 * The share of `total` that is used of each type, largest first. Unused types are left out, and a
 * type without a total counts with its raw amount.
 */
export function sharesOf(used: Amounts, total: QuotaAmounts | null): number[] {
  const shares: number[] = [];
  for (let type = 0; type < used.length; type++) {
    const amount = used[type] ?? 0;
    if (amount === 0) continue;
    const base = total?.[type] ?? 0;
    const share = base === 0 ? amount : amount / base;
    // Insertion sort: there are few types, and this runs for each placement.
    let at = shares.length;
    for (; at > 0 && (shares[at - 1] ?? 0) < share; at--) shares[at] = shares[at - 1] ?? 0;
    shares[at] = share;
  }
  return shares;
}

/**
 * Compares two lists of shares, largest first; negative when `a` uses less. A share that one side
 * lacks is 0.
 */
export function compareShares(a: readonly number[], b: readonly number[]): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const sign = compare(a[i] ?? 0, b[i] ?? 0);
    if (sign !== 0) return sign;
  }
  return 0;
}
