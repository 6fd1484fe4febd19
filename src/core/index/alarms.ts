import { ascending, inOrder, type Order } from "../base/order.js";
import type { Millis } from "../base/time.js";
import { nextLook } from "../model/application/look-again.js";
import type { ApplicationEntry, MemberEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";

/**
 * An instant at which pending asks are tried again though nothing else has happened. Nearly every
 * ask has one and is placed before, so whoever has left is only counted out.
 */
export class Alarm {
  private asks: MemberEntry[] = [];
  /** How many of them still wait for it. */
  private count = 0;

  constructor(readonly at: Millis) {}

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** Those who wait for it, in the order of their arrival. */
  get waiting(): readonly MemberEntry[] {
    const waiting = new Set(this.asks.filter(({ alarm }) => alarm === this));
    return [...waiting].sort(ascending(({ shape }) => shape.arrival));
  }

  enter(ask: MemberEntry): void {
    // Those who have left are forgotten as soon as they are the most.
    if (this.asks.length > 2 * this.count + 100) this.asks = [...this.waiting];
    this.asks.push(ask);
    this.count += 1;
    ask.alarm = this;
  }

  leave(ask: MemberEntry): void {
    this.count -= 1;
    ask.alarm = null;
  }
}

/** Applications that pause, by how long. Source: C-24, C-38. */
export const pauseOrder: Order<ApplicationEntry> = inOrder(
  ascending(({ life }) => life.pausedUntil ?? 0),
  ascending(({ submission }) => submission.sequence),
);

/** Lets an application pause until an instant, or no longer. */
export function setPause(app: ApplicationEntry, until: Millis | null): void {
  const { paused } = app.partition.waiting;
  if (app.life.pausedUntil !== null) paused.remove(app);
  app.life.pausedUntil = until;
  if (until !== null) paused.insert(app);
}

/** When the next pause ends; infinite: nobody pauses. */
export function endOfPause(paused: Iterable<ApplicationEntry>, now: Millis): Millis {
  for (const { life } of paused)
    if ((life.pausedUntil ?? now) > now) return life.pausedUntil ?? now;
  return Number.POSITIVE_INFINITY;
}

/** The alarms of a partition. */
export class Alarms {
  private readonly byInstant = new Map<Millis, Alarm>();
  private readonly inOrder = new OrderedList<Alarm>(ascending(({ at }) => at));

  /** Sets the alarm of a pending ask, if it has one. */
  set(ask: MemberEntry): void {
    const at = nextLook(ask, ask.app.partition.profile);
    if (at === null) return;
    const known = this.byInstant.get(at);
    const alarm = known ?? new Alarm(at);
    alarm.enter(ask);
    if (known !== undefined) return;
    this.byInstant.set(at, alarm);
    this.inOrder.insert(alarm);
  }

  /** Takes the alarm of an ask off. */
  clear(ask: MemberEntry): void {
    const { alarm } = ask;
    if (alarm === null) return;
    alarm.leave(ask);
    if (!alarm.isEmpty) return;
    this.byInstant.delete(alarm.at);
    this.inOrder.remove(alarm);
  }

  /** Those of the first instant that has come; none: nobody's time has. */
  due(now: Millis): readonly MemberEntry[] {
    const { first } = this.inOrder;
    return first === undefined || first.at > now ? [] : first.waiting;
  }

  /** When the next one rings; infinite: none will. */
  nextAfter(now: Millis): Millis {
    // Those that have rung already are only left where the budget of the call ran out.
    for (const { at } of this.inOrder) if (at > now) return at;
    return Number.POSITIVE_INFINITY;
  }
}
