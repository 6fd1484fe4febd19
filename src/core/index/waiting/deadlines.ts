import { ascending, inOrder, type Order } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import { nextReservationDeadline } from "../../model/application/reservation-deadline.js";
import { OrderedList } from "../collections/ordered.js";
import type { ApplicationEntry, MemberEntry } from "../entries.js";

/**
 * A reservation deadline shared by pending asks. Most asks are placed before it, so removal only
 * decrements a count.
 */
export class ReservationDeadline {
  private asks: MemberEntry[] = [];
  /** How many of them still wait for it. */
  private count = 0;

  constructor(readonly at: Millis) {}

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** The asks still waiting for it, by arrival. */
  get waiting(): readonly MemberEntry[] {
    const waiting = new Set(this.asks.filter(({ deadline }) => deadline === this));
    return [...waiting].sort(ascending(({ shape }) => shape.arrival));
  }

  enter(ask: MemberEntry): void {
    // Compact the list once most of its asks have left.
    if (this.asks.length > 2 * this.count + 100) this.asks = [...this.waiting];
    this.asks.push(ask);
    this.count += 1;
    ask.deadline = this;
  }

  leave(ask: MemberEntry): void {
    this.count -= 1;
    ask.deadline = null;
  }
}

/** Orders applications by the end of their backoff. Source: C-24, C-38. */
export const backoffOrder: Order<ApplicationEntry> = inOrder(
  ascending(({ life }) => life.pausedUntil ?? 0),
  ascending(({ submission }) => submission.sequence),
);

/** Starts or ends an application's backoff. */
export function setBackoff(app: ApplicationEntry, until: Millis | null): void {
  const { inBackoff } = app.partition.waiting;
  if (app.life.pausedUntil !== null) inBackoff.remove(app);
  app.life.pausedUntil = until;
  if (until !== null) inBackoff.insert(app);
}

/** When the next backoff ends; infinite if there is none. */
export function nextBackoffEnd(inBackoff: Iterable<ApplicationEntry>, now: Millis): Millis {
  for (const { life } of inBackoff)
    if ((life.pausedUntil ?? now) > now) return life.pausedUntil ?? now;
  return Number.POSITIVE_INFINITY;
}

/** The reservation deadlines of a partition. */
export class ReservationDeadlines {
  private readonly byTime = new Map<Millis, ReservationDeadline>();
  private readonly inOrder = new OrderedList<ReservationDeadline>(ascending(({ at }) => at));

  /** Registers a pending ask's deadline, if it has one. */
  set(ask: MemberEntry): void {
    const at = nextReservationDeadline(ask, ask.app.partition.profile);
    if (at === null) return;
    const known = this.byTime.get(at);
    const deadline = known ?? new ReservationDeadline(at);
    deadline.enter(ask);
    if (known !== undefined) return;
    this.byTime.set(at, deadline);
    this.inOrder.insert(deadline);
  }

  /** Cancels an ask's deadline. */
  clear(ask: MemberEntry): void {
    const { deadline } = ask;
    if (deadline === null) return;
    deadline.leave(ask);
    if (!deadline.isEmpty) return;
    this.byTime.delete(deadline.at);
    this.inOrder.remove(deadline);
  }

  /** The asks of the earliest deadline that is due. */
  due(now: Millis): readonly MemberEntry[] {
    const { first } = this.inOrder;
    return first === undefined || first.at > now ? [] : first.waiting;
  }

  /** The next deadline; infinite if there is none. */
  nextAfter(now: Millis): Millis {
    // Past deadlines remain only if the call's budget ran out.
    for (const { at } of this.inOrder) if (at > now) return at;
    return Number.POSITIVE_INFINITY;
  }
}
