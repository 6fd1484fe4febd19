import { ascending } from "../../base/order.js";
import { OrderedList } from "../../base/ordered-list.js";
import type { Millis } from "../../base/time.js";
import type { MemberShape } from "../../model/application/ask.js";
import {
  type DeadlineInput,
  nextReservationDeadline,
} from "../../model/application/reservation-deadline.js";
import type { Profile } from "../../model/profile/profile.js";

/** The fields of an ask that its reservation deadline reads and owns. */
export interface DeadlineSubject<M extends DeadlineSubject<M>> extends DeadlineInput {
  readonly app: { readonly partition: { readonly profile: Profile } };
  readonly shape: MemberShape;
  deadline: ReservationDeadline<M> | null;
}

/**
 * A time at which some pending asks may begin to reserve a node, or at which their reservations
 * expire. Most asks are placed before it, so removal only decrements a count.
 */
export class ReservationDeadline<M extends DeadlineSubject<M>> {
  private asks: M[] = [];
  /** How many of them still wait for it. */
  private count = 0;

  constructor(readonly at: Millis) {}

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** The asks still waiting for it, by arrival. */
  get waiting(): readonly M[] {
    const waiting = new Set(this.asks.filter(({ deadline }) => deadline === this));
    return [...waiting].sort(ascending(({ shape }) => shape.arrival));
  }

  enter(ask: M): void {
    // Compact the list once most of its asks have left.
    if (this.asks.length > 2 * this.count + 100) this.asks = [...this.waiting];
    this.asks.push(ask);
    this.count += 1;
    ask.deadline = this;
  }

  leave(ask: M): void {
    this.count -= 1;
    ask.deadline = null;
  }
}

/** The reservation deadlines of a partition. */
export class ReservationDeadlines<M extends DeadlineSubject<M>> {
  private readonly byTime = new Map<Millis, ReservationDeadline<M>>();
  private readonly inOrder = new OrderedList<ReservationDeadline<M>>(ascending(({ at }) => at));

  set(ask: M): void {
    const at = nextReservationDeadline(ask, ask.app.partition.profile);
    if (at === null) return;
    const known = this.byTime.get(at);
    const deadline = known ?? new ReservationDeadline<M>(at);
    deadline.enter(ask);
    if (known !== undefined) return;
    this.byTime.set(at, deadline);
    this.inOrder.insert(deadline);
  }

  clear(ask: M): void {
    const { deadline } = ask;
    if (deadline === null) return;
    deadline.leave(ask);
    if (!deadline.isEmpty) return;
    this.byTime.delete(deadline.at);
    this.inOrder.remove(deadline);
  }

  /** The asks of the earliest deadline that is due. */
  due(now: Millis): readonly M[] {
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
