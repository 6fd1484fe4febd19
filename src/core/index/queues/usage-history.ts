import type { Millis } from "../../base/time.js";
import { averageAt, type PastUsage } from "../../model/queue/past-usage.js";
import type { QueueEntry } from "../entries.js";

/** After this many half-lives without usage, a record is below a millionth and is dropped. */
const retention = 20;

/** The past usage of the children of a queue that shares by weight. Source: B-35. */
export class UsageHistory {
  /** By path, least recently changed first. */
  private readonly records: Map<string, PastUsage>;
  /** The children whose usage may have changed since the last `advanceTo`; null: any may have. */
  touched: Set<QueueEntry> | null = null;

  /** @param rows  the records as the state holds them */
  constructor(
    private readonly halfLifeMs: Millis,
    private now: Millis,
    public rows: readonly PastUsage[] | undefined,
  ) {
    this.records = new Map(rows?.map((record) => [record.path, record]));
  }

  /** The current moving average of a child. */
  averageOf(path: string): number {
    const record = this.records.get(path);
    return record === undefined ? 0 : averageAt(record, this.now, this.halfLifeMs);
  }

  /**
   * Accounts for the time until `now`.
   *
   * @param levels  the usage during that time, by path: of the touched children, in order of name;
   *   if `touched` is null, of all
   * @param maxRecords  beyond this many, the children that have been idle longest are forgotten
   * @returns whether `rows` changed
   */
  advanceTo(now: Millis, levels: ReadonlyMap<string, number>, maxRecords: number): boolean {
    const changed: string[] = [];
    const isComplete = this.touched === null;
    for (const { path, level } of isComplete || levels.size > 0 ? this.records.values() : []) {
      if (level !== (levels.get(path) ?? (isComplete ? 0 : level))) changed.push(path);
    }
    for (const [path, level] of levels)
      if (level !== 0 && !this.records.has(path)) changed.push(path);
    for (const path of changed) this.record(path, levels.get(path) ?? 0);
    if (changed.length > 0) {
      this.prune(maxRecords);
      this.rows = Object.freeze([...this.records.values()]);
    }
    this.now = now;
    return changed.length > 0;
  }

  private record(path: string, level: number): void {
    const average = this.averageOf(path);
    this.records.delete(path);
    this.records.set(path, Object.freeze({ path, changedAt: this.now, average, level }));
  }

  private prune(maxRecords: number): void {
    for (const { path, changedAt, level } of this.records.values()) {
      const isRecent = this.now - changedAt < retention * this.halfLifeMs;
      if (isRecent && this.records.size <= maxRecords) return;
      if (level === 0) this.records.delete(path);
    }
  }
}
