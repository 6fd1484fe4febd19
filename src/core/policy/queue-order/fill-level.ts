import type { Order } from "../../base/order.js";

/** One queue's demand for something that is divided by weight. */
export interface WeightedDemand {
  readonly weight: number;
  readonly demand: number;
}

/**
 * Weighted max-min fairness: each queue gets `min(demand, weight * level)`.
 *
 * @returns the level that uses up `capacity`; infinity if it exceeds all demands together
 */
export function fillLevel(capacity: number, demands: readonly WeightedDemand[]): number {
  return fillSorted(capacity, [...demands].sort(smallestDemandFirst));
}

/** The order in which demands are met in full. */
export const smallestDemandFirst: Order<WeightedDemand> = (a, b) =>
  a.demand / a.weight - b.demand / b.weight;

/** `fillLevel` for demands in the order `smallestDemandFirst`. */
export function fillSorted(capacity: number, demands: readonly WeightedDemand[]): number {
  let left = Math.max(0, capacity);
  let weights = demands.reduce((sum, { weight }) => sum + weight, 0);
  for (const { weight, demand } of demands) {
    const level = left / Math.max(weights, weight);
    if (demand >= weight * level) return level;
    left -= demand;
    weights -= weight;
  }
  return Number.POSITIVE_INFINITY;
}
