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
interface TrackedAsk {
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
export class BlockTracker {
  /** The blocks that were reported and have not ended. */
  readonly blocked = new Set<string>();
  private readonly trackedAsks = new Map<QueueEntry, ReadonlyMap<string, TrackedAsk>>();
  private readonly scales = new WeakMap<QuotaScope, Map<BlockingResource, Scale>>();
  /** Asks by the phase of their reporting period. */
  private readonly phases = new Scale();

  /** The leaves in which an ask may have become blocked or unblocked. */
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

  /** Replaces a leaf's tracked asks and returns the previous ones. */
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

  /** The asks whose reporting period began within a time interval. */
  *findDue(after: Millis, now: Millis): Generator<MemberEntry> {
    const start = after % period;
    const end = now % period;
    if (now - after >= period) yield* this.phases.between(-1, period);
    else if (start <= end) yield* this.phases.between(start, end);
    else {
      yield* this.phases.between(start, period);
      yield* this.phases.between(-1, end);
    }
  }

  /** Changes in the ask's own leaf are checked anyway. */
  private addMarks(ask: MemberEntry): readonly Mark[] {
    const { app, shape } = ask;
    const size = findUngatedGang(ask)?.total ?? ask.size;
    const marks = [this.phases.add(ask, shape.createdAt % period)];
    for (const scope of app.scopes) {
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
