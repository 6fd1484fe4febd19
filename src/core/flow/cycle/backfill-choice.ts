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
 * behind a holder in a `due` leaf, by predicted run time times size. Source: B-31, B-32.
 */
export class BackfillChoice {
  private best: (Placeable & { readonly area: number }) | undefined;
  /** Classes that were considered, and that are tried again in the next step. */
  private passed: WaitList | undefined;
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

  /** Whether nothing from this ask set on can be better. */
  isSettledBefore(askSet: AskSet): boolean {
    return (
      this.best !== undefined &&
      this.best.area === 0 &&
      this.leaf.order(this.best.askSet, askSet) <= 0
    );
  }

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
