import { ascending, inOrder } from "../base/order.js";
import type { Sum } from "../model/resources/amounts.js";
import type { MemberEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";

/** Whoever waits until something changes: a line of asks, or the gangs of a leaf. */
export interface Waiter {
  /** Where it waits; none while it may be tried. */
  readonly stays: Stay[];
  /** Takes its place among those that may be tried. */
  enter(): void;
}

/** Whether it may help somebody that a member has found its place. */
export type Heeds = (placed: MemberEntry) => boolean;

/** Nobody who is placed helps. */
export const heedsNobody: Heeds = () => false;

/** One that waits at a door, and how much it needs there. */
export interface Stay {
  readonly door: Door;
  readonly waiter: Waiter;
  readonly need: number;
  /** Of nodes: what has to fit on one. */
  readonly size: Sum | null;
  /** Of the host: who may change its mind. */
  readonly heeds: Heeds;
  /** The order of arrival; unique at its door. */
  readonly arrival: number;
}

/**
 * Where those wait who found too little of one thing, by how much they need: whoever needs more
 * than there is costs nothing when some of it is given back. Source: L-03.
 */
export class Door {
  private readonly stays = new OrderedList<Stay>(leastNeed);
  private arrivals = 0;

  /** Lets somebody wait until there is enough. */
  wait(waiter: Waiter, need: number, size: Sum | null = null, heeds = heedsNobody): void {
    this.arrivals += 1;
    const stay = { door: this, waiter, need, size, heeds, arrival: this.arrivals };
    this.stays.insert(stay);
    waiter.stays.push(stay);
  }

  /** Lets those go on who need no more than there is and find it to be enough. */
  open(room: number, isEnough: (stay: Stay) => boolean = () => true): void {
    const { first } = this.stays;
    if (first === undefined || first.need > room) return;
    const gone: Stay[] = [];
    for (const stay of this.stays) {
      if (stay.need > room) break;
      if (isEnough(stay)) gone.push(stay);
    }
    // One may wait here for several things.
    for (const { waiter } of gone) if (waiter.stays.length > 0) goOn(waiter);
  }

  /** Ends a stay. */
  leave(stay: Stay): void {
    this.stays.remove(stay);
  }
}

const leastNeed = inOrder<Stay>(
  ascending((stay) => stay.need),
  ascending((stay) => stay.arrival),
);

/** Somebody may be tried again, wherever it waited. */
export function goOn(waiter: Waiter): void {
  leaveDoors(waiter);
  waiter.enter();
}

/** Somebody waits nowhere any more. */
export function leaveDoors({ stays }: Waiter): void {
  for (const stay of stays) stay.door.leave(stay);
  stays.length = 0;
}
