import { ascending } from "../../../base/order.js";
import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import type { QuotaAmounts } from "../../../model/resources/share.js";
import { pickVictims } from "./quota-victims.js";

/** The victims in one leaf for quota preemption. */
export interface QuotaPlan {
  readonly leaf: QueueEntry;
  /** The resources to free. */
  readonly amount: QuotaAmounts;
  readonly victims: readonly MemberEntry[];
}

/**
 * Plans quota preemption per leaf, sorted by path. Frees at most the queue's excess, and no
 * guaranteed resources.
 */
export function planForQuota(queue: QueueEntry): readonly QuotaPlan[] {
  return [...partsBelow(queue, excessOf(queue))]
    .map(({ leaf, amount }) => ({ leaf, amount, victims: pickVictims(leaf, amount) }))
    .sort(ascending(({ leaf }) => leaf.path));
}

/** The resources to free. An absent type is unconstrained; a type with 0 must not be freed. */
export function excessOf(queue: QueueEntry): QuotaAmounts {
  return (queue.max ?? []).map((max, type) => {
    const above = usedIn(queue, type) - (max ?? Number.POSITIVE_INFINITY);
    if (above <= 0) return undefined;
    let excess = Math.min(above, spareIn(queue, type));
    for (let at = queue.parent; at !== null; at = at.parent) {
      excess = Math.min(excess, unguaranteed(at, type));
    }
    return excess;
  });
}

/** A queue's usage without terminating victims. */
function usedIn({ allocated, preempting }: QueueEntry, type: number): number {
  return (allocated[type] ?? 0) - (preempting[type] ?? 0);
}

function unguaranteed(queue: QueueEntry, type: number): number {
  return Math.max(0, usedIn(queue, type) - (queue.guaranteed?.[type] ?? 0));
}

/** The usage of a queue that is above both its own guarantee and those of its descendants. */
function spareIn(queue: QueueEntry, type: number): number {
  const own = unguaranteed(queue, type);
  return queue.settings.kind === "leaf" ? own : Math.min(own, spareBelow(queue, type));
}

function spareBelow({ children }: QueueEntry, type: number): number {
  return children.reduce((sum, child) => sum + spareIn(child, type), 0);
}

interface Part {
  readonly leaf: QueueEntry;
  readonly amount: QuotaAmounts;
}

/** Divides an amount among the queues below by what each can spare. */
function* partsBelow(queue: QueueEntry, amount: QuotaAmounts): Iterable<Part> {
  if (queue.settings.kind === "leaf") yield { leaf: queue, amount };
  for (const child of queue.children) {
    const part = amount.map((wanted, type) =>
      wanted === undefined
        ? undefined
        : partOf(wanted, spareIn(child, type), spareBelow(queue, type)),
    );
    yield* partsBelow(child, part);
  }
}

/**
 * Computes `amount * share / total`, rounded down. The product may exceed 2^53, so it uses BigInt.
 * BigInt takes no fraction of a GPU, so the arguments are rounded up.
 */
function partOf(amount: number, share: number, total: number): number {
  const big = (value: number): bigint => BigInt(Math.ceil(value));
  return total === 0 ? 0 : Number((big(amount) * big(share)) / big(total));
}
