import type { Millis } from "../base/time.js";
import { confinedKey, usesGangPreemption } from "./course.js";
import type { MemberEntry, QueueEntry } from "./entries.js";
import { findUp } from "./find-up.js";
import { OrderedList } from "./ordered.js";

/**
 * Pending asks of one application that may look for victims, and find the same: only the first of
 * them ever looks, and when it finds none, the others wait with it. Source: C-154.
 */
export class Seekers {
  readonly asks = new OrderedList<MemberEntry>(
    (a, b) => entitledAt(a) - entitledAt(b) || a.shape.arrival - b.shape.arrival,
  );

  constructor(readonly key: string) {}

  /** When the first of them last looked in vain; null: it has yet to look. */
  get soughtAt(): Millis | null {
    return this.asks.first?.soughtAt ?? null;
  }
}

interface Look {
  readonly at: Millis;
  readonly ask: MemberEntry;
}

/** All who may look for victims in a partition, now or later. */
export class Search {
  /** Somebody came or went on a node, or it changed, since that was last dated. */
  hasChanged = false;
  private readonly byKey = new Map<string, Seekers>();
  private readonly fresh = new OrderedList<Seekers>(
    (a, b) => firstEntitledAt(a) - firstEntitledAt(b) || arrivalOf(a) - arrivalOf(b),
  );
  private readonly stalled = new OrderedList<Seekers>(
    (a, b) => (a.soughtAt ?? 0) - (b.soughtAt ?? 0) || arrivalOf(a) - arrivalOf(b),
  );

  /**
   * @param changedAt  when anything last changed while somebody who had looked in vain waited for
   * that
   * @param retry      how long such a one waits at least
   */
  constructor(
    public changedAt: Millis,
    private readonly retry: Millis,
  ) {}

  /** Dates what has changed, as long as somebody waits for that. */
  dateChange(now: Millis): void {
    if (this.stalled.size === 0) this.changedAt = 0;
    else if (this.hasChanged) this.changedAt = now;
    this.hasChanged = false;
  }

  /** Counts a pending ask in, if it may ever look. */
  enter(ask: MemberEntry): void {
    if (!isSeeker(ask)) return;
    const key = keyOf(ask);
    const seekers = this.byKey.get(key) ?? new Seekers(key);
    this.byKey.set(key, seekers);
    this.change(seekers, () => seekers.asks.insert(ask));
    ask.seekers = seekers;
  }

  /** Takes it out again, before anything changes by which it is filed. */
  leave(ask: MemberEntry): void {
    const { seekers } = ask;
    if (seekers === null) return;
    this.change(seekers, () => seekers.asks.remove(ask));
    if (seekers.asks.size === 0) this.byKey.delete(seekers.key);
    ask.seekers = null;
  }

  /**
   * Files an ask anew, if it is pending.
   *
   * @param change  changes what it is filed by; absent: whether it may look has changed already
   */
  refile(ask: MemberEntry, change: () => void = () => {}): void {
    this.leave(ask);
    change();
    if (ask.place === "pending") this.enter(ask);
  }

  /** Those who may look now, by how long they could. */
  due(now: Millis): readonly MemberEntry[] {
    const due: MemberEntry[] = [];
    for (const looks of [this.firstLooks(), this.otherLooks()]) {
      for (const { at, ask } of looks) {
        if (at > now) break;
        due.push(ask);
      }
    }
    return due;
  }

  /** When somebody may look next; infinite: nobody will. */
  nextAfter(now: Millis): Millis {
    let next = Number.POSITIVE_INFINITY;
    for (const looks of [this.firstLooks(), this.otherLooks()]) {
      for (const { at } of looks) {
        if (at > now) next = Math.min(next, at);
        if (at > now) break;
      }
    }
    return next;
  }

  /** Those who have yet to look. */
  private *firstLooks(): Generator<Look> {
    for (const { asks } of this.fresh) {
      if (asks.first !== undefined) yield { at: entitledAt(asks.first), ask: asks.first };
    }
  }

  /** The others, as soon as anything has changed since they did. */
  private *otherLooks(): Generator<Look> {
    for (const { asks, soughtAt } of this.stalled) {
      if (asks.first === undefined || soughtAt === null || soughtAt > this.changedAt) return;
      // Not twice at one instant, or a call would never end.
      yield { at: soughtAt + Math.max(1, this.retry), ask: asks.first };
    }
  }

  private change(seekers: Seekers, change: () => void): void {
    if (seekers.asks.size > 0) this.listOf(seekers).remove(seekers);
    change();
    if (seekers.asks.size > 0) this.listOf(seekers).insert(seekers);
  }

  private listOf({ soughtAt }: Seekers): OrderedList<Seekers> {
    return soughtAt === null ? this.fresh : this.stalled;
  }
}

/**
 * From when on an ask may look: it is old enough, or others have gone for it in vain; one that can
 * run on one node only, as soon as that is kept for it. Source: C-187, C-191.
 */
function entitledAt({ app, shape, claim, preemptedAt }: MemberEntry): Millis {
  if (shape.requiredNode !== null) return claim?.madeAt ?? 0;
  if (preemptedAt === null || usesGangPreemption(app))
    return shape.createdAt + app.queue.settings.preemptionDelay;
  return preemptedAt + app.partition.profile.timing.preemptionAgain;
}

const firstEntitledAt = ({ asks: { first } }: Seekers) =>
  first === undefined ? 0 : entitledAt(first);

const arrivalOf = ({ asks }: Seekers) => asks.first?.shape.arrival ?? 0;

/**
 * Whether an ask may ever make others go: its policy, and a guarantee on its way. One that can run
 * on one node only needs neither, and does so once while that is kept for it. Source: C-154, C-191,
 * C-196.
 */
function isSeeker({ app, shape, claim, preemptedAt }: MemberEntry): boolean {
  const { partition } = app;
  if (shape.requiredNode !== null) return claim?.kind === "reservation";
  if (!shape.preemptionPolicy.allowPreemptOther || !partition.preemption.enabled) return false;
  if (usesGangPreemption(app)) {
    const hasRule =
      isPromisedAnything(app.queue) ||
      app.queue.settings.preemptsWithinQueue === true ||
      findUp(app.queue, ({ parent }) => parent?.settings.reclaimsFairShare === true) !== undefined;
    return hasRule && claim?.kind !== "preemption";
  }
  return (
    (preemptedAt === null || partition.profile.timing.preemptionAgain > 0) &&
    isPromisedAnything(app.queue)
  );
}

function isPromisedAnything(leaf: QueueEntry): boolean {
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    if (queue.guaranteed !== null) return true;
  }
  return false;
}

/** All by which it is decided who may go for an ask, as far as it does not change. */
function keyOf({ app, shape, size }: MemberEntry): string {
  const group = shape.taskGroupName === null ? "" : ` ${shape.taskGroupName}`;
  const kind = `${shape.placeholder ? "placeholder" : "real"}${confinedKey({ app, shape })}`;
  const where = shape.requiredNode === null ? "" : ` on ${shape.requiredNode}`;
  return `${app.submission.sequence} ${size.key} ${shape.priority} ${kind}${group}${where}`;
}
