import { sumOf } from "./sums.js";

/** A queue that competes for a share. */
export interface ShareRequest {
  readonly demand: number;
  readonly guaranteed: number;
  /** Its relative part of what remains after guarantees. */
  readonly weight: number;
}

/**
 * Divides an amount by max-min fairness: guarantees first, then by weight, capped by demand.
 * Guarantees that exceed the amount are scaled down.
 *
 * @returns the shares, in input order
 */
export function fairShares(amount: number, requests: readonly ShareRequest[]): readonly number[] {
  const parts = requests.map(({ demand, guaranteed }) => Math.min(demand, guaranteed));
  let rest = amount - sumOf(parts);
  if (rest <= 0) return parts.map((part) => part * (amount / (amount - rest)));
  // The queues that need the least for their weight come first, so that what they leave goes to the
  // later ones.
  const byDemand = requests
    .map(({ demand, weight }, index) => ({ index, weight, more: demand - (parts[index] ?? 0) }))
    .sort((a, b) => a.more / a.weight - b.more / b.weight || a.index - b.index);
  let weights = sumOf(requests.map(({ weight }) => weight));
  for (const { index, more, weight } of byDemand) {
    const part = Math.min(more, (rest * weight) / Math.max(weight, weights));
    weights -= weight;
    parts[index] = (parts[index] ?? 0) + part;
    rest -= part;
  }
  return parts;
}
