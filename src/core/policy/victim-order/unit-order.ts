import type { Order } from "../../base/order.js";

/** What it costs to evict one or more units. Lower is cheaper. */
export interface VictimCost {
  /** Reasons to be chosen last, as a sum of `penalties`. */
  readonly penalty: number;
  readonly priority: number;
  /** How far its queue is above its guarantee, as a share of the cluster per unit of weight. */
  readonly excess: number;
  /** Whether the victims are above the minimum of their gang, which makes them cheaper. */
  readonly isSurplus: boolean;
  /** Its share of the cluster times the time for which it has run. */
  readonly lostWork: number;
  /** Its place in the order of allocation; unique. */
  readonly order: number;
}

/** The reasons to spare a victim, as bits. Each outweighs all those after it together. */
export const penalties = Object.freeze({
  violatesBudget: 32,
  originator: 16,
  optedOut: 8,
  breaksGuarantee: 4,
  breaksFairShare: 2,
  ownQueue: 1,
});

/** The criteria that come before any amount of lost work. */
export const costClassOrder: Order<VictimCost> = (a, b) =>
  a.penalty - b.penalty || a.priority - b.priority || Number(b.isSurplus) - Number(a.isSurplus);

/** The order among the victims of one leaf. */
export const costOrderInLeaf: Order<VictimCost> = (a, b) =>
  costClassOrder(a, b) || a.lostWork - b.lostWork || b.order - a.order;

/**
 * The order of a leaf's victims from outside a priority fence, which hides priorities and opt-outs.
 */
export const costOrderBehindFence: Order<VictimCost> = (a, b) =>
  Number(b.isSurplus) - Number(a.isSurplus) || a.lostWork - b.lostWork || b.order - a.order;

/** The order among all victims, cheapest first. */
export const costOrder: Order<VictimCost> = (a, b) =>
  costClassOrder(a, b) || a.lostWork - b.lostWork || b.excess - a.excess || b.order - a.order;

/**
 * Combines the costs of several units: the sum of their lost work, their largest `excess`, and the
 * worst of each other criterion.
 */
export function totalCost(units: readonly { readonly cost: VictimCost }[]): VictimCost {
  const total = {
    penalty: 0,
    priority: -Number.MAX_SAFE_INTEGER,
    excess: 0,
    isSurplus: true,
    lostWork: 0,
    order: Number.MAX_SAFE_INTEGER,
  };
  for (const { cost } of units) {
    total.penalty |= cost.penalty;
    total.priority = Math.max(total.priority, cost.priority);
    total.excess = Math.max(total.excess, cost.excess);
    total.isSurplus &&= cost.isSurplus;
    total.lostWork += cost.lostWork;
    total.order = Math.min(total.order, cost.order);
  }
  return total;
}
