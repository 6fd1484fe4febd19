import { ascending, inOrder } from "../base/order.js";
import type { Sum } from "../model/resources/amounts.js";
import type { MemberEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";

/** A subject of wait lists: an ask class, or the unstarted gangs of a leaf. */
export interface Waiter {
  /** Its wait list entries; empty while it is active. */
  readonly stays: Stay[];
  /** Adds it to the active list. */
  enter(): void;
}

/** A requeue hint: whether placing a member could unblock the waiter. */
export type Heeds = (placed: MemberEntry) => boolean;

/** The hint that no placement helps. */
export const heedsNobody: Heeds = () => false;

/** A wait list entry: a waiter and the amount that it needs. */
export interface Stay {
  readonly door: Door;
  readonly waiter: Waiter;
  readonly need: number;
  /** For node wait lists: the size that must fit on one node. */
  readonly size: Sum | null;
  /** For node filter wait lists: the requeue hint. */
  readonly heeds: Heeds;
  /** The order of arrival; unique within its wait list. */
  readonly arrival: number;
}

/**
 * A wait list of asks blocked on one resource, sorted by the amount they need. A release visits
 * only those that could now fit. Source: L-03.
 */
export class Door {
  private readonly stays = new OrderedList<Stay>(leastNeed);
  private arrivals = 0;

  /** Adds a waiter. */
  wait(waiter: Waiter, need: number, size: Sum | null = null, heeds = heedsNobody): void {
    this.arrivals += 1;
    const stay = { door: this, waiter, need, size, heeds, arrival: this.arrivals };
    this.stays.insert(stay);
    waiter.stays.push(stay);
  }

  /** Requeues the waiters that need at most the available amount and pass the check. */
  open(room: number, isEnough: (stay: Stay) => boolean = () => true): void {
    const { first } = this.stays;
    if (first === undefined || first.need > room) return;
    const gone: Stay[] = [];
    for (const stay of this.stays) {
      if (stay.need > room) break;
      if (isEnough(stay)) gone.push(stay);
    }
    // A waiter may have several entries in this list.
    for (const { waiter } of gone) if (waiter.stays.length > 0) goOn(waiter);
  }

  /** Removes an entry. */
  leave(stay: Stay): void {
    this.stays.remove(stay);
  }
}

const leastNeed = inOrder<Stay>(
  ascending((stay) => stay.need),
  ascending((stay) => stay.arrival),
);

/** Requeues a waiter. */
export function goOn(waiter: Waiter): void {
  leaveDoors(waiter);
  waiter.enter();
}

/** Removes a waiter from all wait lists. */
export function leaveDoors({ stays }: Waiter): void {
  for (const stay of stays) stay.door.leave(stay);
  stays.length = 0;
}
