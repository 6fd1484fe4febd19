// The core can emit an event when a quota begins or ceases to block a pending ask, and a periodic
// one while node filters refuse it. Checking every pending ask in every call would be too slow, so
// `BlockTracker` finds the few that need a check. The caller checks them and emits the events.
//
// Equivalent asks of a leaf queue are represented by the first of them. Each tracked ask has a mark
// on the scale of each quota that could block it, at the amount that it needs. When the headroom of
// a quota moves, only the asks with a mark between the old and the new value can have changed. For
// example, if it falls from 8 GPUs to 3, the asks for 4 to 8 GPUs are checked, but not those for
// 16.

import { ascending, inOrder } from "../../base/order.js";
import { OrderedList } from "../../base/ordered-list.js";
import type { Millis } from "../../base/time.js";
import { findUngatedGang } from "../asks/eligibility.js";
import type { MemberEntry, PartitionEntry, QueueEntry, QuotaScope } from "../entries.js";
import { type BlockingResource, headroomAt, maximumAt } from "../queues/headroom.js";

/** An ask's position on a scale. */
interface Mark {
  readonly scale: Scale;
  readonly value: number;
  /** The ask's sequence number, which orders equal values. */
  readonly arrival: number;
  readonly ask: MemberEntry;
}

const byValue = inOrder<Pick<Mark, "value" | "arrival">>(
  ascending(({ value }) => value),
  ascending(({ arrival }) => arrival),
);

/**
 * Asks sorted by a number. The scale of a quota sorts them by how much they need of one resource.
 * One further scale, `phases`, sorts them by when their periodic event is due.
 */
class Scale {
  private readonly marks = new OrderedList<Mark, Pick<Mark, "value" | "arrival">>(byValue);

  /** @param level  for the scale of a quota, its headroom at the last check */
  constructor(public level = 0) {}

  add(ask: MemberEntry, value: number): Mark {
    const mark = { scale: this, value, arrival: ask.shape.arrival, ask };
    this.marks.insert(mark);
    return mark;
  }

  remove(mark: Mark): void {
    this.marks.remove(mark);
  }

  /** Lists the asks whose value is above `low` and at most `high`. */
  *between(low: number, high: number): Generator<MemberEntry> {
    if (low >= high) return;
    for (const { value, ask } of this.marks.from({ value: low, arrival: Number.MAX_VALUE })) {
      if (value > high) return;
      yield ask;
    }
  }
}

interface TrackedAsk {
  readonly ask: MemberEntry;
  readonly marks: readonly Mark[];
}

/** An ask gets at most one node filter event in each such period, counted from its creation. */
export const period: Millis = 15_000;

/** Tracks pending asks from call to call, to find those for which an event may be due. */
export class BlockTracker {
  /** The keys of the blocks that were reported and have not ended. The caller maintains them. */
  readonly blocked = new Set<string>();
  /** By leaf, the tracked ask for each key of equivalent asks. */
  private readonly trackedAsks = new Map<QueueEntry, ReadonlyMap<string, TrackedAsk>>();
  private readonly scales = new WeakMap<QuotaScope, Map<BlockingResource, Scale>>();
  /**
   * The tracked asks by their phase: their creation time modulo `period`. An ask that was created
   * at 47 s has the phase 2 s, so its periods begin at 62 s, 77 s and so on.
   */
  private readonly phases = new Scale();

  /**
   * Finds the leaves in which an ask may have become blocked or unblocked in this call of the
   * scheduler, and records the present headrooms for the next. It reads the lists of dirty entries,
   * so it must run before the commit clears them.
   */
  findChanged(partitions: readonly PartitionEntry[]): ReadonlySet<QueueEntry> {
    const leaves = new Set<QueueEntry>();
    const scopes = new Set<QuotaScope>();
    for (const { dirty } of partitions) {
      for (const queue of dirty.queues) leaves.add(queue);
      for (const { queue } of dirty.applications) leaves.add(queue);
      for (const queue of dirty.queues) scopes.add(queue);
      for (const app of dirty.applications) for (const scope of app.scopes) scopes.add(scope);
    }
    for (const scope of scopes) {
      for (const [resource, scale] of this.scales.get(scope) ?? []) {
        const old = scale.level;
        const available = headroomAt(scope, resource);
        scale.level = available;
        const asks = scale.between(Math.min(old, available), Math.max(old, available));
        for (const { app } of asks) leaves.add(app.queue);
      }
    }
    return leaves;
  }

  /**
   * Replaces a leaf's tracked asks, and returns all that were tracked before. An ask that stays
   * keeps its marks.
   *
   * @param asks  by the key that equivalent asks share (`kind`), the first of them
   */
  replace(leaf: QueueEntry, asks: ReadonlyMap<string, MemberEntry>): readonly MemberEntry[] {
    const before = this.trackedAsks.get(leaf) ?? new Map<string, TrackedAsk>();
    for (const [kind, tracked] of before) {
      if (asks.get(kind) !== tracked.ask) for (const mark of tracked.marks) mark.scale.remove(mark);
    }
    const trackedAsks = [...asks].map(([kind, ask]): [string, TrackedAsk] => {
      const known = before.get(kind);
      return [kind, known?.ask === ask ? known : { ask, marks: this.addMarks(ask) }];
    });
    if (trackedAsks.length > 0) this.trackedAsks.set(leaf, new Map(trackedAsks));
    else this.trackedAsks.delete(leaf);
    return [...before.values()].map(({ ask }) => ask);
  }

  /** Stops tracking all asks and returns them. */
  clear(): readonly MemberEntry[] {
    return [...this.trackedAsks.keys()].flatMap((leaf) => this.replace(leaf, new Map()));
  }

  /** Lists the asks for which a new period began later than `after`, and no later than `now`. */
  *findDue(after: Millis, now: Millis): Generator<MemberEntry> {
    // From 46 s to 50 s, the phases above 1 s and up to 5 s are due.
    const start = after % period;
    const end = now % period;
    // After a whole period, every ask is due. A lower bound is exclusive, so -1 includes phase 0.
    if (now - after >= period) yield* this.phases.between(-1, period);
    else if (start <= end) yield* this.phases.between(start, end);
    else {
      // The interval wraps around the end of the period.
      yield* this.phases.between(start, period);
      yield* this.phases.between(-1, end);
    }
  }

  private addMarks(ask: MemberEntry): readonly Mark[] {
    const { app, shape } = ask;
    // If the ask must start in one step with its gang, it needs headroom for the whole gang.
    const size = findUngatedGang(ask)?.total ?? ask.size;
    const marks = [this.phases.add(ask, shape.createdAt % period)];
    for (const scope of app.scopes) {
      // A change in the ask's own leaf causes a check anyway.
      if (scope === app.queue) continue;
      size.types.forEach((type, i) => {
        if (!Number.isFinite(maximumAt(scope, type))) return;
        marks.push(this.scaleAt(scope, type).add(ask, size.amounts[i] ?? 0));
      });
      const mayNeedSlot = app.life.state === "Accepted" || !app.life.counted;
      const needsSlot = mayNeedSlot && !app.sharesSlot && scope.maxApplications > 0;
      if (needsSlot) marks.push(this.scaleAt(scope, "slot").add(ask, 1));
    }
    return marks;
  }

  private scaleAt(scope: QuotaScope, resource: BlockingResource): Scale {
    const scales = this.scales.getOrInsertComputed(scope, () => new Map());
    return scales.getOrInsertComputed(resource, () => new Scale(headroomAt(scope, resource)));
  }
}
