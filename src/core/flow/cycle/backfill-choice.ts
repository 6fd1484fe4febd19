import { demandOf } from "../../index/course.js";
import { Door } from "../../index/door.js";
import type { Bundle, QueueEntry } from "../../index/entries.js";
import type { Line } from "../../index/line.js";
import type { View } from "../../ledger/view.js";
import { shareOf } from "../../policy/node-order/packing.js";
import { reservationsAhead } from "../reservation/precedence.js";
import { likelyRunTime } from "../reservation/run-time.js";
import type { Decision } from "./decision.js";
import { type Placeable, tryLine } from "./try-line.js";

/**
 * Chooses what a leaf starts next while reservations exist. A line may then offer a bundle from
 * behind its first, so several lines are compared: in the order of the leaf or, for work behind a
 * holder in a `due` leaf, by predicted run time times size. Source: B-31, B-32.
 */
export class BackfillChoice {
  private best: (Placeable & { readonly area: number }) | undefined;
  /** Lines that were considered, and that are tried again in the next step. */
  private passed: Door | undefined;
  private readonly isDue: boolean;

  constructor(
    private readonly view: View,
    private readonly leaf: QueueEntry,
  ) {
    this.isDue = leaf.settings.applicationSortPolicy === "due";
  }

  /** Whether nothing from this bundle on can be better. */
  isSettledBefore(bundle: Bundle): boolean {
    return (
      this.best !== undefined &&
      this.best.area === 0 &&
      this.leaf.order(this.best.bundle, bundle) <= 0
    );
  }

  consider(line: Line, first: Bundle): void {
    const isByArea = this.isDue && reservationsAhead(demandOf(first)).length > 0;
    const shortest = isByArea ? (line.bundles.findLeast(likelyRunTime) ?? first) : first;
    const bundle = this.priorityOf(shortest) === this.priorityOf(first) ? shortest : first;
    const areaOf = (each: Bundle): number =>
      isByArea ? likelyRunTime(each) * shareOf(demandOf(each).total, each.app.partition.total) : 0;
    if (this.isBetter(bundle, areaOf(bundle))) {
      const found = tryLine(this.view, line, bundle);
      if (found === undefined) return;
      const area = areaOf(found.bundle);
      if (this.isBetter(found.bundle, area)) this.best = { ...found, area };
    }
    if (this.isSettledBefore(first)) return;
    line.leave();
    this.passed ??= new Door();
    this.passed.wait(line, 0);
  }

  finish(): Decision | undefined {
    this.passed?.open(0);
    return this.best?.decision;
  }

  private isBetter(bundle: Bundle, area: number): boolean {
    const { best } = this;
    if (best === undefined) return true;
    return (
      (this.priorityOf(best.bundle) - this.priorityOf(bundle) ||
        area - best.area ||
        this.leaf.order(bundle, best.bundle)) < 0
    );
  }

  private priorityOf({ app }: Bundle): number {
    return this.leaf.settings.prioritySort ? (app.rank?.priority ?? 0) : 0;
  }
}
