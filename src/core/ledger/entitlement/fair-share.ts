import type { Demand } from "../../index/asks/demand.js";
import type { QueueEntry } from "../../index/entries.js";
import { findUp, queuesUp } from "../../index/queues/find-up.js";
import { maximumAt } from "../../index/queues/headroom.js";
import { tolerance, usagePerWeight, weightOf } from "../../index/queues/weighted-share.js";
import { amountIn, emptySum, type Sum } from "../../model/resources/amounts.js";
import { shareOf } from "../../policy/node-order/packing.js";
import type { Loss } from "./borrowing.js";
import { mayContend } from "./contention.js";
import { settledUsage, topOfBranch } from "./guarantees.js";
import { type Divisions, presentShare, Siblings, settledShare, siblingsOf } from "./siblings.js";

/** A queue on the preemptor's path that is below its fair share. */
interface Claimant {
  readonly own: QueueEntry;
  /** Its borrowed share once the preemptor runs. */
  readonly ownShare: number;
  /** Victims inside it may offset the demand, so `ownShare` is only a lower bound. */
  readonly hasInnerVictims: boolean;
  /** The siblings that borrow more than their fair part. */
  readonly exceeding: ReadonlySet<QueueEntry>;
}

interface Levels {
  readonly siblings: Siblings;
  readonly ofUsed: number;
  readonly ofAll: number;
}

type Verdict = "yes" | "after-its-turn" | "no";

/** What is known about the loss of one size from a queue. Most of its victims have equal sizes. */
interface Answers {
  verdict?: Verdict | undefined;
  fallsBelow?: boolean | undefined;
}

/** The fair shares of weighted queues as they will be once a preemptor runs. Source: B-34. */
export class FairShares {
  /** By parent. */
  private readonly claimants = new Map<QueueEntry | null, Claimant>();
  /** By parent: the levels of what is borrowed, and the same if free capacity is counted too. */
  private readonly levels = new Map<QueueEntry, Levels>();
  private readonly answers = new Map<QueueEntry, Map<Sum, Answers>>();
  /** The part of the demand that free capacity does not cover. */
  private readonly deficit: Sum;
  private readonly free: Sum;

  constructor(
    private readonly demand: Demand,
    divisions?: Divisions,
  ) {
    const { app, total } = demand;
    const path = queuesUp(app.queue);
    const free = (type: number): number =>
      Math.max(
        0,
        Math.min(...path.map((queue) => maximumAt(queue, type) - settledUsage(queue, type))),
      );
    this.free = { types: total.types, amounts: total.types.map(free) };
    this.deficit = {
      types: total.types,
      amounts: total.types.map((type) => Math.max(0, amountIn(total, type) - free(type))),
    };
    for (const own of mayContend(app) ? path : []) {
      if (!own.parent?.settings.reclaimsFairShare) continue;
      const hasInnerVictims = this.claimants.size > 0;
      const ownShare = settledShare(own, hasInnerVictims ? emptySum : total);
      // None is ahead in a balanced cluster, which is much cheaper to see than the fair parts.
      const siblings = siblingsOf(own.parent, divisions);
      if (!siblings.furthestAhead.some((sibling) => isAhead(sibling, { own, ownShare }))) continue;
      const levels = this.divide(own.parent, siblings);
      this.levels.set(own.parent, levels);
      if (ownShare !== 0 && settledShare(own) >= this.partOf(own).ofUsed - tolerance) continue;
      const exceeding = siblings.listExceeding(levels.ofUsed);
      this.claimants.set(own.parent, { own, ownShare, hasInnerVictims, exceeding });
    }
  }

  /** Whether it reclaims at several levels, so that inner victims can make outer ones legal. */
  get isNested(): boolean {
    return this.claimants.size > 1;
  }

  /** Whether the demand may preempt under `fairshare.reclaim` at any level. */
  get mayReclaim(): boolean {
    return this.claimants.size > 0;
  }

  /**
   * Whether a sibling of a queue on the preemptor's path may lose a unit. Either it keeps at least
   * the preemptor's share, or the preemptor stays within its fair share while the sibling exceeds
   * its own even without surplus members. In both cases the victim cannot preempt back.
   *
   * @param hadItsTurn  asked in the second case
   */
  mayLose(sibling: QueueEntry, { size, surplusIn }: Loss, hadItsTurn: () => boolean): boolean {
    const claimant = this.claimants.get(sibling.parent);
    if (claimant === undefined) return false;
    const surplus = surplusIn(sibling);
    const answers: Answers = surplus === emptySum ? this.answersFor(sibling, size) : {};
    answers.verdict ??= this.judge(claimant, sibling, size, surplus);
    return answers.verdict === "yes" || (answers.verdict === "after-its-turn" && hadItsTurn());
  }

  /** False if `mayLose` is false for every loss of a sibling, before any victim is chosen. */
  mayLoseAny(sibling: QueueEntry): boolean {
    const claimant = this.claimants.get(sibling.parent);
    if (claimant === undefined) return false;
    return claimant.ownShare === 0 || claimant.exceeding.has(sibling);
  }

  /** Call this when the usage of a queue has changed. The fair parts stay as they are. */
  forgetAnswers(): void {
    if (this.answers.size > 0) this.answers.clear();
  }

  private answersFor(queue: QueueEntry, size: Sum): Answers {
    const bySize = this.answers.get(queue) ?? new Map<Sum, Answers>();
    const known = bySize.get(size);
    if (known !== undefined) return known;
    const answers: Answers = { verdict: undefined, fallsBelow: undefined };
    this.answers.set(queue, bySize.set(size, answers));
    return answers;
  }

  private judge(claimant: Claimant, sibling: QueueEntry, size: Sum, surplus: Sum): Verdict {
    if (!isAhead(sibling, claimant)) return "no";
    const { own, hasInnerVictims } = claimant;
    const ownShare =
      hasInnerVictims && size !== emptySum
        ? settledShare(own, this.demand.total)
        : claimant.ownShare;
    // A queue that stays within its guarantee has a claim on everything that is borrowed.
    if (ownShare === 0) return settledShare(sibling) > tolerance ? "yes" : "no";
    const part = this.partOf(sibling);
    const needed = settledShare(sibling, surplus, -1);
    if (needed <= part.ofUsed + tolerance) return "no";
    const wanted = ownShare - 2 * tolerance;
    const left = settledShare(sibling, size, -1);

    const keepsOrder = wanted / weightOf(own) <= left / weightOf(sibling);
    if (!keepsOrder && (wanted > this.partOf(own).ofAll || needed <= part.ofAll + tolerance))
      return "no";
    // Otherwise a heavy past user would evict each job that the queue order has just preferred.
    const countsPast = own.parent?.settings.fairShareHalfLifeMs !== undefined;
    if (
      countsPast &&
      usagePerWeight(own, wanted) > usagePerWeight(sibling, keepsOrder ? left : needed)
    )
      return "no";
    return keepsOrder ? "yes" : "after-its-turn";
  }

  /** Whether a loss takes a weighted queue below its fair share. */
  fallsBelow(queue: QueueEntry, size: Sum): boolean {
    if (queue.parent?.sharesByWeight !== true) return false;
    const answers = this.answersFor(queue, size);
    answers.fallsBelow ??= settledShare(queue, size, -1) < this.partOf(queue).ofAll - tolerance;
    return answers.fallsBelow;
  }

  private partOf(queue: QueueEntry): { readonly ofUsed: number; readonly ofAll: number } {
    const { siblings, ofUsed, ofAll } = this.levelsAround(queue);
    return { ofUsed: siblings.partOf(queue, ofUsed), ofAll: siblings.partOf(queue, ofAll) };
  }

  /** Siblings are divided on first use, which comes before any of them loses a victim. */
  private levelsAround(queue: QueueEntry): Levels {
    const parent = queue.parent ?? queue;
    const known = this.levels.get(parent);
    if (known !== undefined) return known;
    const levels = this.divide(parent, new Siblings(parent));
    this.levels.set(parent, levels);
    return levels;
  }

  private divide(parent: QueueEntry, siblings: Siblings): Levels {
    const { app, total } = this.demand;
    const own = findUp(app.queue, (each) => each.parent === parent);
    const gained = own === undefined ? 0 : settledShare(own, total) - settledShare(own);
    const capacity = Array.from(parent.fairMax ?? [], (amount) => amount ?? 0);
    // What the preemptor takes within its guarantee is no longer there to be borrowed.
    const guaranteed =
      own?.guaranteed === null ? 0 : Math.max(0, shareOf(total, capacity) - gained);
    const free = shareOf(total, capacity) - shareOf(this.deficit, capacity);
    const ofUsed = siblings.levelAfter(Math.min(0, free - guaranteed));
    const idle = Math.max(
      free,
      Math.min(...total.types.map((type) => amountIn(this.free, type) / (capacity[type] || 1))),
    );
    const ofAll = idle <= guaranteed ? ofUsed : siblings.levelAfter(idle - guaranteed);
    return { siblings, ofUsed, ofAll };
  }
}

/** Whether a sibling borrows more for its weight than the preemptor's queue will. */
function isAhead(
  sibling: QueueEntry,
  { own, ownShare }: Pick<Claimant, "own" | "ownShare">,
): boolean {
  const level = (ownShare + tolerance) / weightOf(own);
  return sibling !== own && presentShare(sibling) > level * weightOf(sibling);
}

/** False if `FairShares.mayReclaim` would be. It costs much less for many demands at once. */
export function mayReclaimFairShare({ app, total }: Demand, divisions: Divisions): boolean {
  const mayClaim = (own: QueueEntry): boolean => {
    if (own.parent === null || !isBelowFairShare(own, divisions)) return false;
    const claimant = { own, ownShare: settledShare(own, total) };
    return siblingsOf(own.parent, divisions).furthestAhead.some((each) => isAhead(each, claimant));
  };
  return mayContend(app) && findUp(app.queue, mayClaim) !== undefined;
}

/** False if no demand may reclaim for a queue: it only reduces every fair part of the others. */
export function isBelowFairShare(queue: QueueEntry, divisions: Divisions): boolean {
  const { parent } = queue;
  return (
    parent?.settings.reclaimsFairShare === true && siblingsOf(parent, divisions).isBehind(queue)
  );
}

/**
 * Whether a demand of a leaf could preempt the holder of a reservation as soon as that had started.
 * The reservation then yields, which saves the eviction. A queue that borrows nothing never yields.
 */
export function couldReclaimFrom({ app }: Demand, leaf: QueueEntry, total: Sum): boolean {
  const own = topOfBranch(leaf, app.queue);
  if (leaf === app.queue || !own.parent?.settings.reclaimsFairShare) return false;
  const sibling = topOfBranch(app.queue, leaf);
  const [weight, held] = [weightOf(own), settledShare(sibling) / weightOf(sibling)];
  return (
    settledShare(own) / weight < held && (settledShare(own, total) - tolerance) / weight <= held
  );
}

/** Whether fair-share reclaim applies where two leaves branch, and the first has less. */
export function isBehindUnderReclaim(leaf: QueueEntry, other: QueueEntry): boolean {
  const own = topOfBranch(leaf, other);
  if (leaf === other || !own.parent?.settings.reclaimsFairShare) return false;
  const sibling = topOfBranch(other, leaf);
  return settledShare(own) / weightOf(own) < settledShare(sibling) / weightOf(sibling);
}
