import type { Amounts } from "../model/resources/amounts.js";
import { fairShare } from "../model/resources/share.js";
import { fillLevel } from "../policy/queue-order/fill-level.js";
import type { QueueEntry } from "./entries.js";

/** Shares that differ by less than this are equal. */
export const tolerance = 1e-12;

/** How much more the moving average counts than current usage; it divides a lasting error. */
const historyFactor = 50;

/** Whether the children of a queue are ordered by weight rather than as in YuniKorn. */
export function hasWeightedChildren({ settings, children }: QueueEntry): boolean {
  if (settings.kind === "leaf") return false;
  return (
    settings.reclaimsFairShare === true ||
    settings.fairShareHalfLifeMs !== undefined ||
    children.some((child) => child.settings.fairShareWeight !== undefined)
  );
}

/** The weight of a queue among weighted siblings. */
export function weightOf({ settings }: QueueEntry): number {
  return settings.fairShareWeight ?? 1;
}

/**
 * The sort key of a queue among weighted siblings. Below 1 it is the used fraction of the
 * guarantee; from 1 up it grows with the usage beyond the guarantee. Source: B-34, B-35.
 */
export function weightedShare(queue: QueueEntry): number {
  const used = fairShare(queue.allocated, queue.guaranteed, null);
  if (used < 1 && wantsGuaranteedType(queue)) return used;
  return 1 + usagePerWeight(queue, borrowedShare(queue, queue.allocated));
}

/** A borrowed share plus the charge for the queue's history, per unit of weight. */
export function usagePerWeight(queue: QueueEntry, borrowed: number): number {
  // The tolerance puts the greater weight first among queues that borrow nothing.
  return (borrowed + historyCharge(queue) + tolerance) / weightOf(queue);
}

/**
 * With a half-life, all past usage is charged. Without one, only usage above the fair share is, and
 * for less than one job: enough for queues to take turns where jobs cannot be divided by weight.
 */
function historyCharge({ parent, path, pending, pendingJobs }: QueueEntry): number {
  const charge = historyFactor * (parent?.usageHistory?.averageOf(path) ?? 0);
  if (parent === null || charge <= 0) return 0;
  if (parent.settings.fairShareHalfLifeMs !== undefined) return charge;
  const job = fairShare(pending, null, parent.fairMax) / Math.max(1, pendingJobs);
  // Approaches `job` without reaching it, so that different charges stay different.
  return (charge * job) / (charge + job);
}

/** What each child would borrow if all that is borrowed now were divided by weight and demand. */
export function listFairParts({ children, fairMax }: QueueEntry): number[] {
  let borrowed = 0;
  const demands = children.map((child) => {
    const held = borrowedShare(child, child.allocated);
    borrowed += held;
    const wanted =
      child.pendingCount === 0 ? [] : (fairMax ?? []).map((_, type) => demandOf(child, type));
    return { weight: weightOf(child), demand: Math.max(held, borrowedShare(child, wanted)) };
  });
  const level = fillLevel(borrowed, demands);
  return demands.map(({ weight, demand }) => Math.min(demand, weight * level));
}

/**
 * How far `held` exceeds the guarantee of a queue, as the dominant share of its parent's capacity.
 * A guarantee covers the types that it does not name in proportion: using guaranteed GPUs that are
 * a quarter of the capacity also covers a quarter of the CPUs.
 */
export function borrowedShare({ guaranteed, parent }: QueueEntry, held: Amounts): number {
  let borrowed = 0;
  let covered = 0;
  let unnamed = 0;
  for (let type = 0; type < held.length; type++) {
    const capacity = parent?.fairMax?.[type] ?? 0;
    if (capacity <= 0) continue;
    const amount = held[type] ?? 0;
    const guarantee = guaranteed?.[type];
    if (guarantee === undefined) unnamed = Math.max(unnamed, amount / capacity);
    else {
      borrowed = Math.max(borrowed, (amount - guarantee) / capacity);
      covered = Math.max(covered, Math.min(amount, guarantee) / capacity);
    }
  }
  return Math.max(borrowed, unnamed - covered);
}

/** An unused GPU guarantee gives no precedence to a queue that only waits for CPUs. */
function wantsGuaranteedType({ guaranteed, pending, pendingCount }: QueueEntry): boolean {
  if (guaranteed === null) return false;
  return (
    pendingCount === 0 || pending.some((amount, type) => amount > 0 && (guaranteed[type] ?? 0) > 0)
  );
}

/** How much of a type a queue holds or waits for, as far as the maximums in its subtree allow. */
export function demandOf({ children, allocated, pending, max }: QueueEntry, type: number): number {
  const wanted =
    children.length === 0
      ? (allocated[type] ?? 0) + (pending[type] ?? 0)
      : children.reduce((sum, child) => sum + demandOf(child, type), 0);
  return Math.min(wanted, max?.[type] ?? wanted);
}
