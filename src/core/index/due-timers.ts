import { OrderedList } from "../base/ordered-list.js";
import { firingOrder, type Timer, type TimerKind } from "../model/timer/timer.js";

/** Armed timers in firing order, all together and those of each kind. */
export class DueTimers {
  private readonly byKind = new Map<TimerKind, OrderedList<Timer>>();

  /** The timer that fires next; undefined if none is armed. */
  get first(): Timer | undefined {
    let first: Timer | undefined;
    for (const { first: next } of this.byKind.values()) {
      if (next !== undefined && (first === undefined || firingOrder(next, first) < 0)) first = next;
    }
    return first;
  }

  firstOf(kind: TimerKind): Timer | undefined {
    return this.byKind.get(kind)?.first;
  }

  insert(timer: Timer): void {
    this.byKind.getOrInsertComputed(timer.kind, () => new OrderedList(firingOrder)).insert(timer);
  }

  remove(timer: Timer): void {
    this.byKind.get(timer.kind)?.remove(timer);
  }
}
