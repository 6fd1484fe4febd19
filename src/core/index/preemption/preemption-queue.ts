// A search for victims is costly, and on a full cluster most searches fail. This file decides when
// each *preemptor*, a pending ask that may preempt, searches. Equivalent asks of one application
// form a *preemptor set*, of which only the first ask searches. A set is in one of three lists:
// - `fresh`: it has not searched yet. It is due at `entitledAt`, usually after its queue's
//   preemption delay.
// - `awaitingRetry`: its search has failed. It is due again once the cluster has changed and the
//   retry interval has passed since that search. This list has the asks that require a node, and
//   those that use YuniKorn's search for one ask on one node.
// - `awaitingRound`: its search has failed, and it uses the gang planner's search. All such sets
//   are reviewed together in a *round*, which is due by the same rule. A round skips the sets that
//   cannot succeed, so a backlog costs little.
//
// For example, a search fails at 100 s, and the retry interval is 15 s. If an allocation ends at
// 105 s, the set is due at 115 s. If nothing changes, it never searches again.
//
// The queue also lists the *nominees*, which have preempted and wait for their victims to stop. And
// it keeps the due times of two searches that repair gangs below their minimum: one among gangs
// that block each other (a deadlock), and one among a gang's own surplus members.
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
  /** The capacity that is kept for it, such as the node on which it has preempted; null: none. */
  readonly claim: { readonly madeAt: Millis } | null;
  /** When its last search for victims failed; null: never. */
  soughtAt: Millis | null;
  /** Its preemptor set, if it may preempt. */
  preemptorSet: PreemptorSet<M> | null;
}

/** The policy by which the preemption queue admits, orders and groups asks. */
export interface PreemptorRules<M> {
  mayPreempt(ask: M): boolean;
  /** Whether it has preempted, and waits for its victims. */
  isNominee(ask: M): boolean;
  /** Whether its failed search is repeated in a round, rather than on its own timer. */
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
  /** When the first ask may search. */
  entitledAt: Millis = 0;
  /** The arrival number of the first ask, which breaks ties. */
  arrival = 0;
  /** When the first ask's last search failed; null if it has not searched. */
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

/** An ask, and the time from which it may search. */
interface DueSearch<M> {
  readonly at: Millis;
  readonly ask: M;
}

/** The preemptor sets that have changed, and the applications whose rank has. */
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
  /** When gangs that block each other may next search for victims; 0: at once. */
  deadlockSearchAt: Millis;
  /** When degraded gangs next search their own surplus members; undefined: at once. */
  surplusSearch: SurplusSearch | undefined;
  /** Whether nodes or allocations changed since the last `recordChange`. */
  hasChanged = false;
  /**
   * The changes for `DuePreemptors`, a sorted cache of the due sets. Null while no such cache reads
   * them.
   */
  changes: Changes<M> | null = null;
  /** The asks that wait for their victims, the oldest claim first. */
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
   * Turns `hasChanged` into the time of a change, so that failed searches become due again. Times
   * that no preemptor needs any more are reset to 0.
   */
  recordChange(now: Millis): void {
    if (this.awaitingRound.size === 0) this.retriedAt = 0;
    if (this.awaitingRetry.size + this.awaitingRound.size === 0) this.changedAt = 0;
    else if (this.hasChanged) this.changedAt = now;
    if (this.hasChanged) this.resumeDeadlockSearch(now);
    // A change also brings the search among surplus members forward, to the end of its pause.
    const { surplusSearch: search } = this;
    if (this.hasChanged && search !== undefined && search.dueAt > search.pausedUntil)
      this.surplusSearch = Object.freeze({ ...search, dueAt: search.pausedUntil });
    this.hasChanged = false;
  }

  /**
   * Brings the next search for a deadlock forward to the end of the present period. That search
   * reads all gangs below their minimum, so changes cause only one in each period.
   */
  resumeDeadlockSearch(now: Millis): void {
    const periodEnd = now - (now % deadlockPeriodMs) + deadlockPeriodMs;
    this.deadlockSearchAt = Math.min(this.deadlockSearchAt, periodEnd);
  }

  /** Lets one gang search its surplus members again at once. */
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

  /** Whether a preemptor's search failed before `now`, and the cluster has changed since. */
  mayRetry({ soughtAt }: M, now: Millis): boolean {
    return soughtAt !== null && soughtAt <= Math.min(this.changedAt, now - 1);
  }

  /** Adds a pending ask, if it can preempt or has done so. */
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
   * Reindexes a pending ask.
   *
   * @param change  updates its sort keys; absent if only its eligibility has changed
   */
  reindex(ask: M, change: () => void = () => {}): void {
    this.leave(ask);
    change();
    if (ask.status === "pending") this.enter(ask);
  }

  /** Records when a preemptor's search failed; null: it is due again. */
  setSoughtAt(ask: M, at: Millis | null): void {
    const set = (): void => {
      ask.soughtAt = at;
    };
    if (ask.preemptorSet === null) this.reindex(ask, set);
    else this.updateSet(ask.preemptorSet, set);
  }

  /**
   * Lists the first ask of each set that may search now, except for the sets that wait for a round.
   *
   * @param after  leaves out the first searches that were already due at this time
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
    for (const { first, entitledAt } of this.fresh.from({
      entitledAt: after,
      arrival: Number.MAX_VALUE,
    }))
      if (first !== undefined) yield { at: entitledAt, ask: first };
  }

  /**
   * The sets that have not searched yet, by the time at which they may. With `from`, the list
   * starts at that set.
   */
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
      if (first === undefined || soughtAt === null || soughtAt > this.changedAt) return;
      yield { at: this.retryAt(soughtAt), ask: first };
    }
  }

  /**
   * When a failed search may be repeated. That is at least 1 ms later, or a call would never end.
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
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).remove(preemptorSet);
    if (preemptorSet.soughtAt !== null) this.classes.delete(preemptorSet);
    change();
    preemptorSet.refresh();
    if (this.listOf(preemptorSet) === this.awaitingRound) this.classes.add(preemptorSet);
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).insert(preemptorSet);
  }

  /** The list in which a set belongs, judging by its first ask. */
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
