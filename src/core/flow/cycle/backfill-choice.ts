import type { AskClass } from "../../index/asks/ask-class.js";
import { demandOf } from "../../index/asks/eligibility.js";
import type { AskSet, QueueEntry } from "../../index/entries.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import { WaitList } from "../../index/waiting/wait-list.js";
import type { View } from "../../ledger/view.js";
import { shareOf } from "../../policy/node-order/packing.js";
import { reservationsAhead } from "../reservation/precedence.js";
import { likelyRunTime } from "../reservation/run-time.js";
import type { Decision } from "./decision.js";
import { type Placeable, type SharedAttempts, tryAskClass } from "./try-ask-class.js";

/**
 * Chooses what a leaf starts next while reservations exist. An ask class may then offer an ask set
 * from behind its first, so several classes are compared: in the order of the leaf or, for work
 * behind a holder in a `due` leaf, by predicted run time times size.
 */
export class BackfillChoice {
  /** The best start so far. `area` is its predicted run time times its size, or 0 if unused. */
  private best: (Placeable & { readonly area: number }) | undefined;
  /** Classes that were considered, and that are tried again in the next step. */
  private passed: WaitList | undefined;
  /** Whether shorter jobs may go before the order of the leaf. */
  private readonly mayReorder: boolean;

  constructor(
    private readonly view: View,
    private readonly leaf: QueueEntry,
    private readonly shared: SharedAttempts,
    holders: readonly ReservationEntry[],
  ) {
    // A holder whose start time has come would block a shorter job, and with it its own class.
    const isReady = ({ app, nodes, startAt }: ReservationEntry): boolean =>
      app.queue === leaf && nodes.size > 0 && startAt <= view.now;
    this.mayReorder = leaf.settings.applicationSortPolicy === "due" && !holders.some(isReady);
  }

  /** Whether the best start so far is final, because no ask set from this one on can beat it. */
  isSettledBefore(askSet: AskSet): boolean {
    return (
      this.best !== undefined &&
      this.best.area === 0 &&
      this.leaf.order(this.best.askSet, askSet) <= 0
    );
  }

  /** Tries a class if it could beat the best start so far, and sets it aside until `finish`. */
  consider(askClass: AskClass, first: AskSet): void {
    const isByArea = this.mayReorder && reservationsAhead(demandOf(first)).length > 0;
    const shortest = isByArea ? (askClass.askSets.findLeast(likelyRunTime) ?? first) : first;
    const askSet = this.priorityOf(shortest) === this.priorityOf(first) ? shortest : first;
    const areaOf = (each: AskSet): number =>
      isByArea ? likelyRunTime(each) * shareOf(demandOf(each).total, each.app.partition.total) : 0;
    if (this.isBetter(askSet, areaOf(askSet))) {
      const found = tryAskClass(this.view, askClass, askSet, this.shared);
      if (found === undefined) return;
      const area = areaOf(found.askSet);
      if (this.isBetter(found.askSet, area))
        this.best = { askSet: found.askSet, decision: found.decision, area };
    }
    if (this.isSettledBefore(first)) return;
    askClass.leave();
    this.passed ??= new WaitList();
    this.passed.wait(askClass, 0);
  }

  /** Requeues the classes that were set aside, and returns the best start, if any. */
  finish(): Decision | undefined {
    this.passed?.requeueUpTo(0);
    return this.best?.decision;
  }

  private isBetter(askSet: AskSet, area: number): boolean {
    const { best } = this;
    if (best === undefined) return true;
    return (
      (this.priorityOf(best.askSet) - this.priorityOf(askSet) ||
        area - best.area ||
        this.leaf.order(askSet, best.askSet)) < 0
    );
  }

  private priorityOf({ app }: AskSet): number {
    return this.leaf.settings.prioritySort ? (app.rank?.priority ?? 0) : 0;
  }
}
