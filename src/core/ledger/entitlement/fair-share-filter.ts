import type { Demand } from "../../index/asks/demand.js";
import type { QueueEntry } from "../../index/entries.js";
import { findUp } from "../../index/queues/find-up.js";
import { listFairParts, weightOf } from "../../index/queues/weighted-share.js";
import type { Sum } from "../../model/resources/amounts.js";
import { mayContend } from "./contention.js";
import { isAhead, presentShare, settledShare } from "./fair-share.js";

/**
 * Rules out fair-share reclaim for many demands at the cost of one division per parent. It holds
 * while no usage changes.
 */
export class FairShareFilter {
  private readonly byParent = new Map<QueueEntry, Siblings>();

  /** False if `FairShares.mayReclaim` would be. */
  mayReclaim({ app, total }: Demand): boolean {
    return mayContend(app) && findUp(app.queue, (own) => this.mayClaim(own, total)) !== undefined;
  }

  private mayClaim(own: QueueEntry, total: Sum): boolean {
    const { parent } = own;
    if (!parent?.settings.reclaimsFairShare) return false;
    const siblings = this.byParent.get(parent) ?? new Siblings(parent);
    this.byParent.set(parent, siblings);
    const ownShare = settledShare(own, total);
    const claimant = { own, ownShare };
    if (!siblings.furthestAhead.some((sibling) => isAhead(sibling, claimant))) return false;
    return ownShare === 0 || settledShare(own) < siblings.largestPartOf(own);
  }
}

class Siblings {
  /** The two that borrow most for their weight: one of them may be the preemptor's. */
  readonly furthestAhead: readonly QueueEntry[];
  private parts: ReadonlyMap<QueueEntry, number> | undefined;

  constructor(private readonly parent: QueueEntry) {
    let top: { readonly queue: QueueEntry; readonly level: number }[] = [];
    for (const queue of parent.children) {
      const level = presentShare(queue) / weightOf(queue);
      if (level > (top[1]?.level ?? 0))
        top = [...top, { queue, level }].sort((a, b) => b.level - a.level).slice(0, 2);
    }
    this.furthestAhead = top.map(({ queue }) => queue);
  }

  /** A preemptor can only reduce what is borrowed, and with it every fair part. */
  largestPartOf(queue: QueueEntry): number {
    if (this.parts === undefined) {
      const parts = listFairParts(this.parent, settledShare);
      this.parts = new Map(this.parent.children.map((child, i) => [child, parts[i] ?? 0]));
    }
    return this.parts.get(queue) ?? 0;
  }
}
