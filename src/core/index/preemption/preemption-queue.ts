import type { Millis } from "../../base/time.js";
import { confinedKey, usesGangPreemption } from "../asks/eligibility.js";
import { OrderedList } from "../collections/ordered.js";
import type { MemberEntry, QueueEntry } from "../entries.js";
import { findUp } from "../queues/find-up.js";

/**
 * A preemptor set: pending asks of one application that would find the same victims. Only the first
 * searches, and if it fails they all wait. Source: C-154.
 */
export class PreemptorSet {
  readonly asks = new OrderedList<MemberEntry>(
    (a, b) => entitledAt(a) - entitledAt(b) || a.shape.arrival - b.shape.arrival,
  );

  constructor(readonly key: string) {}

  /** When the first ask's last search failed; null if it has not searched. */
  get soughtAt(): Millis | null {
    return this.asks.first?.soughtAt ?? null;
  }
}

interface DueSearch {
  readonly at: Millis;
  readonly ask: MemberEntry;
}

/** The preemption queue: a partition's current and future preemptors. */
export class PreemptionQueue {
  /** Whether nodes or allocations changed since the last `recordChange`. */
  hasChanged = false;
  private readonly byKey = new Map<string, PreemptorSet>();
  private readonly fresh = new OrderedList<PreemptorSet>(
    (a, b) => firstEntitledAt(a) - firstEntitledAt(b) || arrivalOf(a) - arrivalOf(b),
  );
  private readonly stalled = new OrderedList<PreemptorSet>(
    (a, b) => (a.soughtAt ?? 0) - (b.soughtAt ?? 0) || arrivalOf(a) - arrivalOf(b),
  );

  /**
   * @param changedAt the last change since a failed search
   * @param retry  the minimum interval between searches
   */
  constructor(
    public changedAt: Millis,
    private readonly retry: Millis,
  ) {}

  /** Records the time of a change, if a preemptor is waiting for one. */
  recordChange(now: Millis): void {
    if (this.stalled.size === 0) this.changedAt = 0;
    else if (this.hasChanged) this.changedAt = now;
    this.hasChanged = false;
  }

  /** Adds a pending ask, if it can preempt. */
  enter(ask: MemberEntry): void {
    if (!mayPreempt(ask)) return;
    const key = keyOf(ask);
    const preemptorSet = this.byKey.get(key) ?? new PreemptorSet(key);
    this.byKey.set(key, preemptorSet);
    this.change(preemptorSet, () => preemptorSet.asks.insert(ask));
    ask.preemptorSet = preemptorSet;
  }

  /** Removes an ask. Call this before its sort keys change. */
  leave(ask: MemberEntry): void {
    const { preemptorSet } = ask;
    if (preemptorSet === null) return;
    this.change(preemptorSet, () => preemptorSet.asks.remove(ask));
    if (preemptorSet.asks.size === 0) this.byKey.delete(preemptorSet.key);
    ask.preemptorSet = null;
  }

  /**
   * Reindexes a pending ask.
   *
   * @param change  updates its sort keys; absent if only its eligibility has changed
   */
  reindex(ask: MemberEntry, change: () => void = () => {}): void {
    this.leave(ask);
    change();
    if (ask.status === "pending") this.enter(ask);
  }

  /** The preemptors that may search now, longest due first. */
  due(now: Millis): readonly MemberEntry[] {
    const due: MemberEntry[] = [];
    for (const searches of [this.firstSearches(), this.retries()]) {
      for (const { at, ask } of searches) {
        if (at > now) break;
        due.push(ask);
      }
    }
    return due;
  }

  /** The time of the next search; infinite if there is none. */
  nextAfter(now: Millis): Millis {
    let next = Number.POSITIVE_INFINITY;
    for (const searches of [this.firstSearches(), this.retries()]) {
      for (const { at } of searches) {
        if (at > now) next = Math.min(next, at);
        if (at > now) break;
      }
    }
    return next;
  }

  /** Preemptors that have not searched yet. */
  private *firstSearches(): Generator<DueSearch> {
    for (const { asks } of this.fresh) {
      if (asks.first !== undefined) yield { at: entitledAt(asks.first), ask: asks.first };
    }
  }

  /** Preemptors that have seen a change since their failed search. */
  private *retries(): Generator<DueSearch> {
    for (const { asks, soughtAt } of this.stalled) {
      if (asks.first === undefined || soughtAt === null || soughtAt > this.changedAt) return;
      // Not twice at one instant, or a call would never end.
      yield { at: soughtAt + Math.max(1, this.retry), ask: asks.first };
    }
  }

  private change(preemptorSet: PreemptorSet, change: () => void): void {
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).remove(preemptorSet);
    change();
    if (preemptorSet.asks.size > 0) this.listOf(preemptorSet).insert(preemptorSet);
  }

  private listOf({ soughtAt }: PreemptorSet): OrderedList<PreemptorSet> {
    return soughtAt === null ? this.fresh : this.stalled;
  }
}

/**
 * When an ask may first search: after the preemption delay or `preemptionAgain`. A required-node
 * ask may once it has reserved its node. Source: C-187, C-191.
 */
function entitledAt({ app, shape, claim, preemptedAt }: MemberEntry): Millis {
  if (shape.requiredNode !== null) return claim?.madeAt ?? 0;
  if (preemptedAt === null || usesGangPreemption(app))
    return shape.createdAt + app.queue.settings.preemptionDelay;
  return preemptedAt + app.partition.profile.timing.preemptionAgain;
}

const firstEntitledAt = ({ asks: { first } }: PreemptorSet) =>
  first === undefined ? 0 : entitledAt(first);

const arrivalOf = ({ asks }: PreemptorSet) => asks.first?.shape.arrival ?? 0;

/**
 * Whether an ask's policy and queue allow it to preempt. A required-node ask needs neither, and
 * preempts once per reservation. Source: C-154, C-191, C-196.
 */
function mayPreempt({ app, shape, claim, preemptedAt }: MemberEntry): boolean {
  const { partition } = app;
  if (shape.requiredNode !== null) return claim?.kind === "reservation";
  if (!shape.preemptionPolicy.allowPreemptOther || !partition.preemption.enabled) return false;
  if (usesGangPreemption(app)) {
    const hasRule =
      hasGuarantee(app.queue) ||
      app.queue.settings.preemptsWithinQueue === true ||
      findUp(app.queue, ({ parent }) => parent?.settings.reclaimsFairShare === true) !== undefined;
    return hasRule && claim?.kind !== "preemption";
  }
  return (
    (preemptedAt === null || partition.profile.timing.preemptionAgain > 0) &&
    hasGuarantee(app.queue)
  );
}

function hasGuarantee(leaf: QueueEntry): boolean {
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    if (queue.guaranteed !== null) return true;
  }
  return false;
}

/** The immutable fields that determine an ask's victims. */
function keyOf({ app, shape, size }: MemberEntry): string {
  const group = shape.taskGroupName === null ? "" : ` ${shape.taskGroupName}`;
  const kind = `${shape.placeholder ? "placeholder" : "real"}${confinedKey({ app, shape })}`;
  const where = shape.requiredNode === null ? "" : ` on ${shape.requiredNode}`;
  return `${app.submission.sequence} ${size.key} ${shape.priority} ${kind}${group}${where}`;
}
