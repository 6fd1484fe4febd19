import { sumOf } from "./sums.js";

/** A queue that competes for a share. */
export interface ShareRequest {
  readonly demand: number;
  readonly guaranteed: number;
}

/**
 * Divides an amount by max-min fairness: guarantees first, then equal parts, capped by demand.
 * Guarantees that exceed the amount are scaled down.
 *
 * @returns the shares, in input order
 */
export function fairShares(amount: number, requests: readonly ShareRequest[]): readonly number[] {
  const parts = requests.map(({ demand, guaranteed }) => Math.min(demand, guaranteed));
  let rest = amount - sumOf(parts);
  if (rest <= 0) return parts.map((part) => part * (amount / (amount - rest)));
  const byDemand = requests
    .map(({ demand }, index) => ({ index, more: demand - (parts[index] ?? 0) }))
    .sort((a, b) => a.more - b.more || a.index - b.index);
  for (const [served, { index, more }] of byDemand.entries()) {
    const part = Math.min(more, rest / (requests.length - served));
    parts[index] = (parts[index] ?? 0) + part;
    rest -= part;
  }
  return parts;
}
