import type { Millis } from "../../base/time.js";
import { averageAt, type PastUsage } from "../../model/queue/past-usage.js";
import type { QueueEntry } from "../entries.js";

/** After this many half-lives without usage, a record is below a millionth and is dropped. */
const retention = 20;

/**
 * The most children whose averages follow time continuously. Time changes the share of every child,
 * so with more they are updated once a minute.
 */
export const maxContinuousChildren = 32;

/**
 * The past usage of the children of a queue that shares by weight, as moving averages with a
 * half-life.
 */
export class UsageHistory {
  /** By path, least recently changed first. */
  private readonly records: Map<string, PastUsage>;
  /** The children whose usage may have changed since the last `charge`; null: any may have. */
  touched: Set<QueueEntry> | null = null;

  /** @param rows  the records as the state holds them */
  constructor(
    private readonly parent: QueueEntry,
    private readonly halfLifeMs: Millis,
    public now: Millis,
    public rows: readonly PastUsage[] | undefined,
  ) {
    this.records = new Map(rows?.map((record) => [record.path, record]));
  }

  /** The interval at whose multiples the averages of all children are updated. */
  get intervalMs(): Millis {
    return this.parent.children.length > maxContinuousChildren ? 60_000 : 1;
  }

  /** The start of the current interval. */
  get updatedAt(): Millis {
    return this.now - (this.now % this.intervalMs);
  }

  /** The moving average of a child at a time, or at its last change if that is later. */
  averageOf(path: string, at: Millis = this.updatedAt): number {
    const record = this.records.get(path);
    return record === undefined ? 0 : averageAt(record, at, this.halfLifeMs);
  }

  /**
   * Records the usage from a time on.
   *
   * @param levels  that usage, by path: of the touched children, in order of name;
   *   if `touched` is null, of all that have any
   * @param maxRecords  beyond this many, the children that have been idle longest are forgotten
   * @returns the paths whose records have changed or were dropped
   */
  charge(at: Millis, levels: ReadonlyMap<string, number>, maxRecords: number): readonly string[] {
    const changed: string[] = [];
    const isComplete = this.touched === null;
    for (const { path, level } of isComplete || levels.size > 0 ? this.records.values() : []) {
      if (level !== (levels.get(path) ?? (isComplete ? 0 : level))) changed.push(path);
    }
    for (const [path, level] of levels)
      if (level !== 0 && !this.records.has(path)) changed.push(path);
    if (changed.length === 0) return changed;
    for (const path of changed) this.record(path, levels.get(path) ?? 0, at);
    for (const { path, changedAt, level } of this.records.values()) {
      const isRecent = at - changedAt < retention * this.halfLifeMs;
      if (isRecent && this.records.size <= maxRecords) break;
      if (level === 0 && this.records.delete(path)) changed.push(path);
    }
    this.rows = Object.freeze([...this.records.values()]);
    return changed;
  }

  private record(path: string, level: number, changedAt: Millis): void {
    const average = this.averageOf(path, changedAt);
    this.records.delete(path);
    this.records.set(path, Object.freeze({ path, changedAt, average, level }));
  }
}
