import { compare, type Order } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Amounts } from "../../model/resources/amounts.js";

/** The sort keys of a queue among its siblings, except its name. */
export interface QueueStanding {
  readonly priority: number;
  /** Its largest usage of any resource, relative to its guarantee or else its maximum. */
  readonly share: number;
  /** When its oldest waiting application was submitted; 0 where age breaks no ties. */
  readonly waitingSince: Millis;
  readonly pending: Amounts;
}

// Written out for speed: every step compares queues with these.
const priorityFirst: Order<QueueStanding> = (a, b) =>
  b.priority - a.priority || compare(a.share, b.share) || a.waitingSince - b.waitingSince;
const priorityLast: Order<QueueStanding> = (a, b) =>
  compare(a.share, b.share) || b.priority - a.priority || a.waitingSince - b.waitingSince;

/** The keys of a parent's order that come before pending resources. */
export function queueOrder(parent: { readonly prioritySort: boolean }): Order<QueueStanding> {
  return parent.prioritySort ? priorityFirst : priorityLast;
}

/**
 * Orders pending totals lexicographically, largest first. A queue then precedes all that it
 * dominates, so it need only be compared with earlier ones. The order of types is arbitrary and
 * must not decide anything else.
 */
export const pendingOrder: Order<QueueStanding> = (a, b) => {
  const types = Math.max(a.pending.length, b.pending.length);
  for (let type = 0; type < types; type++) {
    const sign = compare(b.pending[type] ?? 0, a.pending[type] ?? 0);
    if (sign !== 0) return sign;
  }
  return 0;
};

/** True when `a` is nowhere below `b` and somewhere above. */
export function wantsMore(a: Amounts, b: Amounts): boolean {
  let above = false;
  for (let type = 0; type < Math.max(a.length, b.length); type++) {
    const difference = (a[type] ?? 0) - (b[type] ?? 0);
    if (difference < 0) return false;
    if (difference > 0) above = true;
  }
  return above;
}
