import { awaitsVictims } from "../../../index/asks/claim-target.js";
import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import { findUp, queuesUp } from "../../../index/queues/find-up.js";
import { settledUsage } from "../../../ledger/entitlement/guarantees.js";
import type { Transaction } from "../../../ledger/transaction.js";
import type { Size } from "../../../model/resources/amounts.js";
import { roundParts } from "../../../model/resources/resources.js";

/** The remaining guarantee per type. A hole is a type that no guarantee names. */
type Remaining = readonly (number | undefined)[];

/**
 * YuniKorn's guarantee checks for one preemptor, on the usage that a transaction shows. If its leaf
 * has its own guarantee, those of its ancestors do not restrict victims; otherwise all descendants
 * share the ancestor's.
 */
export class GuaranteeRules {
  /** The preemptor's leaf and its ancestors. */
  readonly path: readonly QueueEntry[];

  constructor(
    readonly ask: MemberEntry,
    readonly transaction: Transaction,
  ) {
    this.path = queuesUp(ask.app.queue);
    // Do not count the ask twice if it has preempted before.
    if (awaitsVictims(ask.claim)) this.countReclaimed(ask.size, -1);
  }

  /** Whether a guarantee on the ask's path could still cover it. */
  get mayCover(): boolean {
    const {
      app: { queue },
      size,
    } = this.ask;
    return queue.guaranteed === null ? this.remainingAt(queue) !== null : this.covers(size);
  }

  /** Whether the ask's guarantees cover a size, in the types that they name. */
  covers({ types, amounts }: Size): boolean {
    const remaining = this.remainingAt(this.ask.app.queue);
    return (
      remaining !== null &&
      types.every((type, i) => (amounts[i] ?? 0) <= (remaining[type] ?? Number.POSITIVE_INFINITY))
    );
  }

  /**
   * Whether a victim's queue is above its guarantee and, with `keepsGuarantees`, would not fall
   * below it without the victim.
   */
  mayEvict(victim: MemberEntry): boolean {
    const { queue, partition } = victim.app;
    if (!this.isOver(queue)) return false;
    return !partition.choices.keepsGuarantees || this.keepsGuaranteesWithout(victim);
  }

  /** Evicts a victim and counts it for the ask's leaf, if the guarantees allow. */
  transfer(victim: MemberEntry): boolean {
    if (!this.mayEvict(victim)) return false;
    const checkpoint = this.transaction.checkpoint();
    this.transaction.countUsage(victim, -1);
    const isCovered = this.covers(victim.size);
    if (isCovered) this.countReclaimed(victim.size, 1);
    else this.transaction.rollback(checkpoint);
    return isCovered;
  }

  /** Whether a leaf exceeds its guarantee in a type that the ask requests. */
  isOver(leaf: QueueEntry): boolean {
    const remaining = this.remainingAt(leaf);
    return remaining === null || this.ask.size.types.some((type) => (remaining[type] ?? 0) < 0);
  }

  /** Whether a victim's queues outside the ask's path keep their guarantees without it. */
  private keepsGuaranteesWithout({ app, size }: MemberEntry): boolean {
    const fallsBelow = (queue: QueueEntry): boolean =>
      size.types.some((type, i) => {
        const guarantee = queue.guaranteed?.[type];
        // Five parts of 0.2 are slightly less than the one GPU that they fill.
        const left = roundParts(this.usedAt(queue, type) - (size.amounts[i] ?? 0));
        return guarantee !== undefined && left < guarantee;
      });
    return (
      findUp(app.queue, (queue) => !this.path.includes(queue) && fallsBelow(queue)) === undefined
    );
  }

  private countReclaimed(size: Size, sign: 1 | -1): void {
    for (const { reclaiming } of this.path) this.transaction.charge(reclaiming, size, sign);
  }

  /**
   * The smallest remaining guarantee per type from a leaf up, which is negative where a queue
   * exceeds it. Null if no queue that counts has a guarantee.
   */
  private remainingAt(leaf: QueueEntry): Remaining | null {
    const { queue: own } = this.ask.app;
    const remaining: (number | undefined)[] = [];
    for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
      if (own.guaranteed !== null && queue !== own && this.path.includes(queue)) break;
      queue.guaranteed?.forEach((guarantee, type) => {
        if (guarantee === undefined || queue === null) return;
        const here = guarantee - this.usedAt(queue, type);
        remaining[type] = Math.min(remaining[type] ?? here, here);
      });
    }
    return remaining.length === 0 ? null : remaining;
  }

  /** A queue's usage without its victims. Waiting preemptors count only in the ask's own queues. */
  private usedAt(queue: QueueEntry, type: number): number {
    if (this.path.includes(queue)) return settledUsage(queue, type);
    return (queue.allocated[type] ?? 0) - (queue.preempting[type] ?? 0);
  }
}
