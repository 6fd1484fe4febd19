import { compare, type Order } from "../../base/order.js";
import type { MemberShape } from "../../model/application/ask.js";

/**
 * The preemption cost when reclaiming a guarantee. An originator costs more than an ordinary
 * member, and one without `allowPreemptSelf` more still.
 */
export function preemptionCostOf({ originator, preemptionPolicy }: MemberShape): number {
  return Number(originator) + 2 * Number(!preemptionPolicy.allowPreemptSelf);
}

/** The victim order when reclaiming a guarantee: cheapest, then newest. Inlined for speed. */
export const byPreemptionCost: Order<MemberShape> = (a, b) =>
  preemptionCostOf(a) - preemptionCostOf(b) ||
  b.createdAt - a.createdAt ||
  compare(a.key, b.key) ||
  compare(a.applicationID, b.applicationID) ||
  a.arrival - b.arrival;

/** The preemption cost for required-node and quota preemption, where an originator costs most. */
export function victimClass({ originator, preemptionPolicy }: MemberShape): number {
  if (originator) return 2;
  return preemptionPolicy.allowPreemptSelf ? 0 : 1;
}
