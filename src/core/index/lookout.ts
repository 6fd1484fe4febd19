import { ascending, inOrder } from "../base/order.js";
import type { Millis } from "../base/time.js";
import { findUngatedGang } from "./course.js";
import type { Account, MemberEntry, PartitionEntry, QueueEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";
import { ceilingOf, roomAt, type Scarce } from "./scarcity.js";

/** An ask's position on a scale. */
interface Mark {
  readonly scale: Scale;
  readonly value: number;
  readonly arrival: number;
  readonly ask: MemberEntry;
}

const byValue = inOrder<Pick<Mark, "value" | "arrival">>(
  ascending(({ value }) => value),
  ascending(({ arrival }) => arrival),
);

/** Asks by a number, such as how much they need. */
class Scale {
  private readonly marks = new OrderedList<Mark, Pick<Mark, "value" | "arrival">>(byValue);

  /** @param level the headroom at the last check */
  constructor(public level = 0) {}

  add(ask: MemberEntry, value: number): Mark {
    const mark = { scale: this, value, arrival: ask.shape.arrival, ask };
    this.marks.insert(mark);
    return mark;
  }

  remove(mark: Mark): void {
    this.marks.remove(mark);
  }

  /** The asks above one value and at most another. */
  *between(low: number, high: number): Generator<MemberEntry> {
    if (low >= high) return;
    for (const { value, ask } of this.marks.from({ value: low, arrival: Number.MAX_VALUE })) {
      if (value > high) return;
      yield ask;
    }
  }
}

/** A tracked ask and its marks. */
interface Post {
  readonly ask: MemberEntry;
  readonly marks: readonly Mark[];
}

/** The minimum interval between an ask's node filter events. */
export const period: Millis = 15_000;

/**
 * Tracks blocked and unblocked asks across calls, for events. Only the first ask of each class is
 * tracked. A call rechecks only changed leaves, and asks whose need a shared scope's headroom has
 * crossed. Source: L-03.
 */
export class Lookout {
  /** The blocks that were reported and have not ended. */
  readonly held = new Set<string>();
  private readonly posts = new Map<QueueEntry, ReadonlyMap<string, Post>>();
  private readonly scales = new WeakMap<Account, Map<Scarce, Scale>>();
  /** Asks by the phase of their reporting period. */
  private readonly phases = new Scale();

  /** The leaves in which an ask may have become blocked or unblocked. */
  findChanged(partitions: readonly PartitionEntry[]): ReadonlySet<QueueEntry> {
    const leaves = new Set<QueueEntry>();
    const accounts = new Set<Account>();
    for (const { dirty } of partitions) {
      for (const queue of dirty.queues) leaves.add(queue);
      for (const { queue } of dirty.applications) leaves.add(queue);
      for (const queue of dirty.queues) accounts.add(queue);
      for (const app of dirty.applications) for (const one of app.accounts) accounts.add(one);
    }
    for (const account of accounts) {
      for (const [what, scale] of this.scales.get(account) ?? []) {
        const [old, room] = [scale.level, roomAt(account, what)];
        scale.level = room;
        const asks = scale.between(Math.min(old, room), Math.max(old, room));
        for (const { app } of asks) leaves.add(app.queue);
      }
    }
    return leaves;
  }

  /** Replaces a leaf's tracked asks and returns the previous ones. */
  replace(leaf: QueueEntry, asks: ReadonlyMap<string, MemberEntry>): readonly MemberEntry[] {
    const before = this.posts.get(leaf) ?? new Map<string, Post>();
    for (const [kind, post] of before) {
      if (asks.get(kind) !== post.ask) for (const mark of post.marks) mark.scale.remove(mark);
    }
    const posts = [...asks].map(([kind, ask]): [string, Post] => {
      const known = before.get(kind);
      return [kind, known?.ask === ask ? known : { ask, marks: this.mark(ask) }];
    });
    if (posts.length > 0) this.posts.set(leaf, new Map(posts));
    else this.posts.delete(leaf);
    return [...before.values()].map(({ ask }) => ask);
  }

  /** Stops tracking all asks and returns them. */
  clear(): readonly MemberEntry[] {
    return [...this.posts.keys()].flatMap((leaf) => this.replace(leaf, new Map()));
  }

  /** The asks whose reporting period began within a time interval. */
  *findDue(after: Millis, now: Millis): Generator<MemberEntry> {
    const [start, end] = [after % period, now % period];
    if (now - after >= period) yield* this.phases.between(-1, period);
    else if (start <= end) yield* this.phases.between(start, end);
    else {
      yield* this.phases.between(start, period);
      yield* this.phases.between(-1, end);
    }
  }

  /** Changes in the ask's own leaf are checked anyway. */
  private mark(ask: MemberEntry): readonly Mark[] {
    const { app, shape } = ask;
    const size = findUngatedGang(ask)?.total ?? ask.size;
    const marks = [this.phases.add(ask, shape.createdAt % period)];
    for (const account of app.accounts) {
      if (account === app.queue) continue;
      size.types.forEach((type, i) => {
        if (!Number.isFinite(ceilingOf(account, type))) return;
        marks.push(this.scaleAt(account, type).add(ask, size.amounts[i] ?? 0));
      });
      const needsPlace = app.life.state === "Accepted" && account.maxApplications > 0;
      if (needsPlace) marks.push(this.scaleAt(account, "place").add(ask, 1));
    }
    return marks;
  }

  private scaleAt(account: Account, what: Scarce): Scale {
    const scales = this.scales.get(account) ?? new Map<Scarce, Scale>();
    const scale = scales.get(what) ?? new Scale(roomAt(account, what));
    this.scales.set(account, scales.set(what, scale));
    return scale;
  }
}
