// A search for victims is costly, and on a full cluster most searches fail. This file decides when
// each *preemptor*, a pending ask that may preempt, searches. A failed search is repeated only
// after the cluster has changed and a retry interval has passed. For example, the interval is 15 s,
// and a search fails at 100 s. If an allocation ends at 105 s, the next search is due at 115 s. If
// nothing changes, there is none.
//
// Each `PreemptorSet` is in one of three lists:
// - `fresh`: it has not searched yet. It is due at `entitledAt`, usually after its queue's
//   preemption delay.
// - `awaitingRetry`: its search has failed, and it has a due time of its own. This is for the
//   simple searches, for one ask on one node.
// - `awaitingRound`: its search has failed, and is of the costlier kind that can place whole gangs.
//   All such sets become due together, in a *round*. The caller skips the sets that cannot succeed,
//   so a backlog costs little.
//
// The queue also keeps the due times of two special searches for gangs that lack members, because
// the same changes make them due: `deadlockSearchAt` and `surplusSearch`.
//
// In this file, `M` is the type of an ask.

import type { Order } from "../../base/order.js";
import { OrderedList } from "../../base/ordered-list.js";
import type { Millis } from "../../base/time.js";
import type { MemberShape } from "../../model/application/ask.js";
import type { Partition, SurplusSearch } from "../../model/partition/partition.js";
import type { MemberStatus } from "../asks/member-status.js";

/** The fields of an ask that the preemption queue reads and owns. */
export interface Preemptor<M extends Preemptor<M>> {
  readonly app: object;
  shape: MemberShape;
  status: MemberStatus;
  readonly claim: { readonly madeAt: Millis } | null;
  /** When it last sought victims and found none; null: never. */
  soughtAt: Millis | null;
  preemptorSet: PreemptorSet<M> | null;
}

/** The policy by which the preemption queue admits, orders and groups asks. */
export interface PreemptorRules<M> {
  mayPreempt(ask: M): boolean;
  /** Whether it is a *nominee*: it has preempted, and waits for its victims to stop. */
  isNominee(ask: M): boolean;
  retriesInRounds(ask: M): boolean;
  /** When it may first search. */
  entitledAt(ask: M): Millis;
  /** Equal for the asks of one preemptor set. */
  keyOf(ask: M): string;
}

/**
 * A preemptor set: pending asks of one application that would find the same victims. Only the first
 * searches, and if it fails they all wait.
 */
export class PreemptorSet<M extends Preemptor<M>> {
  readonly asks: OrderedList<M>;
  first: M | undefined;
  entitledAt: Millis = 0;
  /** The arrival number of the first ask, which breaks ties. */
  arrival = 0;
  soughtAt: Millis | null = null;

  constructor(
    readonly key: string,
    readonly app: M["app"],
    private readonly rules: PreemptorRules<M>,
  ) {
    this.asks = new OrderedList(
      (a, b) => rules.entitledAt(a) - rules.entitledAt(b) || a.shape.arrival - b.shape.arrival,
    );
  }

  /** Copies the fields of the first ask, which sorting reads for every set. */
  refresh(): void {
    const { first } = this.asks;
    this.first = first;
    this.entitledAt = first === undefined ? 0 : this.rules.entitledAt(first);
    this.arrival = first?.shape.arrival ?? 0;
    this.soughtAt = first?.soughtAt ?? null;
  }
}

interface DueSearch<M> {
  readonly at: Millis;
  readonly ask: M;
}

/** The preemptor sets that have changed, and the applications that have moved in their queue. */
interface Changes<M extends Preemptor<M>> {
  readonly sets: Set<PreemptorSet<M>>;
  readonly reranked: Set<M["app"]>;
}

/** The present and future preemptors of a partition, by the time at which they may search. */
export class PreemptionQueue<M extends Preemptor<M>> {
  /** When nodes or allocations last changed; 0 while no failed search waits for a change. */
  changedAt: Millis;
  /** When the last round took place; 0 while no preemptor waits for one. */
  retriedAt: Millis;
  /**
   * Two gangs that both lack members may each have the nodes that the other needs. A separate
   * search resolves such a deadlock. This is when it may next run; 0: at once.
   */
  deadlockSearchAt: Millis;
  /**
   * A gang may lack members in one task group, and have more than its minimum in another. A
   * separate search tests whether evicting that surplus would make it whole. This tells when it
   * next runs; undefined: at once.
   */
  surplusSearch: SurplusSearch | undefined;
  /** Callers set this when nodes or allocations change. `recordChange` reads and clears it. */
  hasChanged = false;
  /**
   * Collects changes for a cache outside this file, which keeps the due sets sorted and calls
   * `takeChanges`. Null while there is no such cache.
   */
  changes: Changes<M> | null = null;
  readonly nominees = new OrderedList<M>(
    (a, b) => (a.claim?.madeAt ?? 0) - (b.claim?.madeAt ?? 0) || a.shape.arrival - b.shape.arrival,
  );
  private readonly byKey = new Map<string, PreemptorSet<M>>();
  private readonly fresh = new OrderedList<
    PreemptorSet<M>,
    Record<"entitledAt" | "arrival", number>
  >((a, b) => a.entitledAt - b.entitledAt || a.arrival - b.arrival);
  private readonly awaitingRetry = new OrderedList<PreemptorSet<M>>(bySearchTime);
  private readonly awaitingRound = new OrderedList<PreemptorSet<M>>(bySearchTime);

  /**
   * Creates an empty queue, with the times that the partition's stored row has.
   *
   * @param retryMs  the minimum interval between two searches of a set
   * @param classes  is told which sets wait for a round, and groups equal jobs among them
   */
  constructor(
    partition: Partition,
    private readonly retryMs: Millis,
    private readonly rules: PreemptorRules<M>,
    private readonly classes: Record<"add" | "delete", (set: PreemptorSet<M>) => void>,
  ) {
    this.changedAt = partition.changedAt;
    this.retriedAt = partition.retriedAt ?? 0;
    this.deadlockSearchAt = partition.deadlockSearchAt ?? 0;
    this.surplusSearch = partition.surplusSearch;
  }

  /**
   * If the cluster has changed (`hasChanged`), records `now` as the time of that change, so that
   * failed searches of every kind become due again.
   */
  recordChange(now: Millis): void {
    if (this.awaitingRound.size === 0) this.retriedAt = 0;
    if (this.awaitingRetry.size + this.awaitingRound.size === 0) this.changedAt = 0;
    else if (this.hasChanged) this.changedAt = now;
    if (this.hasChanged) this.resumeDeadlockSearch(now);
    const { surplusSearch: search } = this;
    if (this.hasChanged && search !== undefined && search.dueAt > search.pausedUntil)
      this.surplusSearch = Object.freeze({ ...search, dueAt: search.pausedUntil });
    this.hasChanged = false;
  }

  /**
   * Brings the next search for a deadlock forward, to the next multiple of five minutes. That
   * search reads all gangs below their minimum, so any number of changes before then cause only
   * one.
   */
  resumeDeadlockSearch(now: Millis): void {
    const periodEnd = now - (now % deadlockPeriodMs) + deadlockPeriodMs;
    this.deadlockSearchAt = Math.min(this.deadlockSearchAt, periodEnd);
  }

  /**
   * Lets one gang search its surplus members again at once, by adding its application id to
   * `changed`. While `surplusSearch` is undefined, all gangs may do so anyway.
   */
  resumeSurplusSearch(id: string): void {
    const { surplusSearch: search } = this;
    if (search !== undefined && !search.changed.includes(id))
      this.surplusSearch = Object.freeze({
        ...search,
        changed: Object.freeze([...search.changed, id]),
      });
  }

  /**
   * When the next round is due: one retry interval after the last round or the oldest failed
   * search, whichever is later. Infinite if nothing has changed since then, or if no set waits for
   * a round.
   */
  get roundAt(): Millis {
    const soughtAt = this.awaitingRound.first?.soughtAt ?? Number.POSITIVE_INFINITY;
    const lastAt = Math.max(soughtAt, this.retriedAt);
    return lastAt <= this.changedAt ? this.retryAt(lastAt) : Number.POSITIVE_INFINITY;
  }

  /**
   * Whether a preemptor's search failed before `now`, and the cluster has changed at that time or
   * later. The retry interval is not checked here.
   */
  mayRetry({ soughtAt }: M, now: Millis): boolean {
    return soughtAt !== null && soughtAt <= Math.min(this.changedAt, now - 1);
  }

  enter(ask: M): void {
    if (this.rules.isNominee(ask)) this.nominees.insert(ask);
    if (!this.rules.mayPreempt(ask)) return;
    const key = this.rules.keyOf(ask);
    const preemptorSet = this.byKey.getOrInsertComputed(
      key,
      () => new PreemptorSet(key, ask.app, this.rules),
    );
    this.updateSet(preemptorSet, () => preemptorSet.asks.insert(ask));
    ask.preemptorSet = preemptorSet;
  }

  /** Removes an ask. Call this before its sort keys change. */
  leave(ask: M): void {
    if (this.rules.isNominee(ask)) this.nominees.remove(ask);
    const { preemptorSet } = ask;
    if (preemptorSet === null) return;
    this.updateSet(preemptorSet, () => preemptorSet.asks.remove(ask));
    if (preemptorSet.asks.size === 0) this.byKey.delete(preemptorSet.key);
    ask.preemptorSet = null;
  }

  /**
   * Takes an ask out, and adds it again if it is still pending.
   *
   * @param change  updates its sort keys in between; absent if only its right to preempt has
   *   changed
   */
  reindex(ask: M, change: () => void = () => {}): void {
    this.leave(ask);
    change();
    if (ask.status === "pending") this.enter(ask);
  }

  /** Records when a preemptor's search failed. Null makes it count as one that has not searched. */
  setSoughtAt(ask: M, at: Millis | null): void {
    const change = (): void => {
      ask.soughtAt = at;
    };
    // An ask in a set stays in it, and only the set moves to another list. An ask without a set is
    // entered anew, so it joins one if it may preempt now.
    if (ask.preemptorSet === null) this.reindex(ask, change);
    else this.updateSet(ask.preemptorSet, change);
  }

  /**
   * Lists the first ask of each set that may search now, except for the sets that wait for a round.
   *
   * @param after  a time at which the caller has listed them before. Fresh sets that were already
   *   due then are left out.
   */
  due(now: Millis, after: Millis = Number.NEGATIVE_INFINITY): readonly M[] {
    const due: M[] = [];
    for (const searches of [this.firstSearches(after), this.retries()]) {
      for (const { at, ask } of searches) {
        if (at > now) break;
        due.push(ask);
      }
    }
    return due;
  }

  /** Whether `due` lists the first ask of a set. */
  isDue({ first, entitledAt, soughtAt }: PreemptorSet<M>, now: Millis): boolean {
    if (first === undefined) return false;
    if (soughtAt === null) return entitledAt <= now;
    if (this.rules.retriesInRounds(first)) return false;
    return soughtAt <= this.changedAt && this.retryAt(soughtAt) <= now;
  }

  /** Whether `due` lists any ask. */
  hasDue(now: Millis): boolean {
    const fresh = this.fresh.first;
    const failed = this.awaitingRetry.first;
    return Boolean((fresh && this.isDue(fresh, now)) || (failed && this.isDue(failed, now)));
  }

  /** Returns the changes since the last call, and starts to collect anew. */
  takeChanges(): Changes<M> {
    const none = (): Changes<M> => ({ sets: new Set(), reranked: new Set() });
    const changes = this.changes ?? none();
    this.changes = none();
    return changes;
  }

  /** The first time after `now` at which a search or a round is due; infinite if there is none. */
  nextAfter(now: Millis): Millis {
    let next = this.roundAt > now ? this.roundAt : Number.POSITIVE_INFINITY;
    if (this.fresh.size + this.awaitingRetry.size === 0) return next;
    for (const searches of [this.firstSearches(now), this.retries()]) {
      for (const { at } of searches) {
        if (at <= now) continue;
        next = Math.min(next, at);
        break;
      }
    }
    return next;
  }

  /** Yields the sets that have not searched yet and become due after a time, the earliest first. */
  private *firstSearches(after: Millis): Generator<DueSearch<M>> {
    // The largest possible arrival starts the list behind all sets that become due exactly at
    // `after`.
    for (const { first, entitledAt } of this.fresh.from({
      entitledAt: after,
      arrival: Number.MAX_VALUE,
    }))
      if (first !== undefined) yield { at: entitledAt, ask: first };
  }

  /** The sets that have not searched yet, by the time at which they may. */
  listFresh(from?: PreemptorSet<M> | null): Iterable<PreemptorSet<M>> {
    return from ? this.fresh.from(from) : this.fresh;
  }

  /** The sets that wait for a round, the earliest search first. */
  listFailed(): Iterable<PreemptorSet<M>> {
    return this.awaitingRound;
  }

  /**
   * Yields the sets in `awaitingRetry` that have seen a change since their search, the earliest
   * first.
   */
  private *retries(): Generator<DueSearch<M>> {
    for (const { first, soughtAt } of this.awaitingRetry) {
      // This set searched after the last change. So did all behind it, as the list is sorted by the
      // time of the search. The first two tests only narrow the types.
      if (first === undefined || soughtAt === null || soughtAt > this.changedAt) return;
      yield { at: this.retryAt(soughtAt), ask: first };
    }
  }

  /**
   * When a failed search may be repeated. That is at least 1 ms later, even with an interval of 0.
   * Otherwise it would be due again at once, and the scheduler would loop.
   */
  private retryAt(soughtAt: Millis): Millis {
    return soughtAt + Math.max(1, this.retryMs);
  }

  /**
   * Applies a change to a set's asks or sort keys, and moves the set to the list where it then
   * belongs. An empty set is in no list.
   */
  private updateSet(preemptorSet: PreemptorSet<M>, change: () => void): void {
    this.changes?.sets.add(preemptorSet);
    // The list can only find the set by its old sort keys.
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).remove(preemptorSet);
    if (preemptorSet.soughtAt !== null) this.classes.delete(preemptorSet);
    change();
    preemptorSet.refresh();
    if (this.listOf(preemptorSet) === this.awaitingRound) this.classes.add(preemptorSet);
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).insert(preemptorSet);
  }

  private listOf({ first }: PreemptorSet<M>): OrderedList<PreemptorSet<M>> {
    if (first === undefined || first.soughtAt === null) return this.fresh;
    return this.rules.retriesInRounds(first) ? this.awaitingRound : this.awaitingRetry;
  }
}

/** The period in which changes cause at most one search for a deadlock: five minutes. */
export const deadlockPeriodMs = 300_000;

const bySearchTime: Order<{ readonly soughtAt: Millis | null; readonly arrival: number }> = (
  a,
  b,
) => (a.soughtAt ?? 0) - (b.soughtAt ?? 0) || a.arrival - b.arrival;
