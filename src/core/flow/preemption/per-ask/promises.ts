import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import { type Amounts, addTo, type Size, takeFrom } from "../../../model/resources/amounts.js";

/** The remaining guarantee per type. A hole is a type that no guarantee names. */
type Left = readonly (number | undefined)[];

/**
 * The remaining guarantees during victim selection. Victims tentatively leave their queues, and
 * their resources count towards the preemptor's leaf. If that leaf has its own guarantee, its
 * ancestors' do not restrict victims; otherwise all descendants share the ancestor's. Source:
 * C-159, C-160.
 */
export class Promises {
  private readonly path = new Set<QueueEntry>();
  private readonly shifts = new Map<QueueEntry, Amounts>();

  constructor(private readonly ask: MemberEntry) {
    for (let queue: QueueEntry | null = ask.app.queue; queue !== null; queue = queue.parent) {
      this.path.add(queue);
    }
    // Do not count the ask twice if it has preempted before.
    if (ask.claim?.kind === "preemption") this.shift(ask.app.queue, ask.size, takeFrom);
  }

  /** Whether a guarantee on the ask's path could still cover it. Source: C-163. */
  get mayCover(): boolean {
    const { queue } = this.ask.app;
    const left = this.leftAt(queue);
    return left !== null && (queue.guaranteed === null || covers(left, this.ask.size));
  }

  /** Whether the guarantees cover the ask after victim selection. Source: C-189. */
  get coverAsk(): boolean {
    const left = this.leftAt(this.ask.app.queue);
    return left !== null && covers(left, this.ask.size);
  }

  /** Whether a victim's queue is above its guarantee. Source: C-162. */
  mayEvict(victim: MemberEntry): boolean {
    const { queue, partition } = victim.app;
    if (!this.isOver(queue)) return false;
    return !partition.choices.keepsGuarantees || this.isKeptWithout(victim);
  }

  /**
   * Transfers a victim's resources to the ask's leaf, if both queues' guarantees allow it. Source:
   * C-168.
   */
  handOver(victim: MemberEntry): boolean {
    const { size } = victim;
    if (!this.mayEvict(victim)) return false;
    this.remove(victim);
    const left = this.leftAt(this.ask.app.queue);
    if (left !== null && covers(left, size)) {
      this.shift(this.ask.app.queue, size, addTo);
      return true;
    }
    this.putBack(victim);
    return false;
  }

  /** Whether a leaf exceeds its guarantee in a type that the ask requests. Source: C-158. */
  isOver(leaf: QueueEntry): boolean {
    const left = this.leftAt(leaf);
    return left === null || this.ask.size.types.some((type) => (left[type] ?? 0) < 0);
  }

  /** Whether all queues outside the ask's path keep their guarantee without a victim. */
  private isKeptWithout({ app, size }: MemberEntry): boolean {
    for (
      let { queue } = app;
      !this.path.has(queue) && queue.parent !== null;
      queue = queue.parent
    ) {
      const falls = size.types.some((type, i) => {
        const guarantee = queue.guaranteed?.[type];
        return (
          guarantee !== undefined && this.usedAt(queue, type) - (size.amounts[i] ?? 0) < guarantee
        );
      });
      if (falls) return false;
    }
    return true;
  }

  /** Takes a victim out of its queues. */
  remove({ app, size }: MemberEntry): void {
    this.shift(app.queue, size, takeFrom);
  }

  /** Undoes `remove`. */
  putBack({ app, size }: MemberEntry): void {
    this.shift(app.queue, size, addTo);
  }

  private shift(leaf: QueueEntry, size: Size, change: typeof addTo): void {
    for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
      const amounts = this.shifts.get(queue) ?? [];
      change(amounts, size);
      this.shifts.set(queue, amounts);
    }
  }

  /** Null if neither the queue nor an ancestor has a guarantee. */
  private leftAt(leaf: QueueEntry): Left | null {
    const { queue: own } = this.ask.app;
    const left: (number | undefined)[] = [];
    for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
      if (own.guaranteed !== null && queue !== own && this.path.has(queue)) break;
      queue.guaranteed?.forEach((guarantee, type) => {
        if (guarantee === undefined || queue === null) return;
        const here = guarantee - this.usedAt(queue, type);
        left[type] = Math.min(left[type] ?? here, here);
      });
    }
    return left.length === 0 ? null : left;
  }

  /**
   * Usage without terminating victims. The ask's own queues also count pending preemptors. Source:
   * C-188.
   */
  private usedAt(queue: QueueEntry, type: number): number {
    const { allocated, preempting, reclaiming } = queue;
    const coming = this.path.has(queue) ? (reclaiming[type] ?? 0) : 0;
    const shift = this.shifts.get(queue)?.[type] ?? 0;
    return (allocated[type] ?? 0) - (preempting[type] ?? 0) + coming + shift;
  }
}

/** Types without a guarantee are ignored. */
function covers(left: Left, { types, amounts }: Size): boolean {
  return types.every((type, i) => (amounts[i] ?? 0) <= (left[type] ?? Number.POSITIVE_INFINITY));
}
