import type { NodeEntry } from "../../../index/entries.js";
import { slotsIn, slotsOn } from "../../../index/nodes/node-pool.js";
import type { ReservationEntry } from "../../../index/reservations/reservation-entry.js";
import { amountIn, type Sum } from "../../../model/resources/amounts.js";

/** Upper bounds of how many members of a size, or of any larger one, can start now. */
export interface SlotCount {
  readonly size: Sum;
  /** On all nodes. */
  readonly free: number;
  /** Without delaying the holder, if they run past its start time. */
  readonly spare: number;
}

/**
 * Counts the slots beside one reservation, for many demands while nothing changes. If only two
 * members of 4 GPUs fit beside it, that also rules out three of them, and three members of 8.
 */
export class SpareSlots {
  private readonly counts: SlotCount[] = [];

  constructor(readonly holder: ReservationEntry) {}

  /** A count that shows that so many members would delay the holder; undefined: they may not. */
  findShortage(size: Sum, members: number): SlotCount | undefined {
    for (const count of this.counts)
      if (count.spare < members && isAtMost(count.size, size)) return count;
    const count = this.countUpTo(size, members);
    if (count !== undefined) this.counts.push(count);
    return count !== undefined && count.spare < members ? count : undefined;
  }

  /** Undefined as soon as there are enough slots. */
  private countUpTo(size: Sum, members: number): SlotCount | undefined {
    const { holder } = this;
    const { nodeIndex, reservations } = holder.app.partition;
    // Beside any reservation with spare nodes, work is also tried on the reserved ones.
    const mayRelocate = reservations.all.some(({ row }) => row.spare > 0);
    let [free, spare, mostOnNode] = [0, 0, 0];
    const last = nodeIndex.firstFit(size, (node) => {
      const slots = slotsOn(node, size);
      const limit = Math.min(slots, holder.spareSlotsOn(node, size));
      const isHarmless = limit < slots && mayRelocate && !this.costsSlot(node, size, limit + 1);
      free += slots;
      spare += isHarmless ? slots : limit;
      if (!isHarmless) mostOnNode = Math.max(mostOnNode, slots - limit);
      return spare >= members;
    });
    // The holder can give up as many of its nodes as it has slots to spare.
    return last === undefined
      ? { size, free, spare: Math.min(free, spare + holder.row.spare * mostOnNode) }
      : undefined;
  }

  /** Whether so many members on a node leave the holder fewer slots there at its start time. */
  private costsSlot(node: NodeEntry, size: Sum, members: number): boolean {
    const [bound] = this.holder.demand.bounds;
    if (bound === undefined) return false;
    const free = this.holder.freeAt(node);
    const left = (type: number): number => free(type) - members * amountIn(size, type);
    return slotsIn(left, bound.size) < slotsIn(free, bound.size);
  }
}

function isAtMost({ types, amounts }: Sum, other: Sum): boolean {
  for (let i = 0; i < types.length; i++)
    if ((amounts[i] ?? 0) > amountIn(other, types[i] ?? 0)) return false;
  return true;
}
