import type { Timers } from "../timers.js";
import type { Outbox } from "./outbox.js";
import { jobValue } from "./stored-values.js";

/** Written before a recovered job is started again, and deleted if the host survives that. */
export interface CrashRecord {
  /** Consecutive restarts of the job that the host did not survive. */
  readonly count: number;
  /** Increases with each record: the job that was started last is the likeliest cause. */
  readonly sequence: number;
}

/** A crash later than this after a job's start does not count against it. */
const probationMs = 60_000;
/** From this count on, a job is started apart from the other suspects. */
const isolateAt = 2;
/** At this count the job fails. Counts above `isolateAt` are only reached in isolation. */
const failAt = 5;

/** A recovered job whose members are to be started again. */
interface Restart {
  readonly id: string;
  readonly previous: CrashRecord;
  readonly admitted: Promise<void>;
  readonly admit: () => void;
  /** Its members that have entered and not left. */
  members: number;
}

/**
 * Finds a job that crashes the host whenever it starts, without blaming the jobs beside it.
 *
 * After a crash the recovered jobs restart together. If the host dies again within the probation,
 * they restart in sequence, which records how far it got. After that the likeliest cause restarts
 * alone, and each probation that passes admits twice as many suspects as the one before.
 */
export class CrashGuard {
  private readonly records = new Map<string, CrashRecord>();
  private readonly restarts = new Map<string, Restart>();
  private readonly waiting = new Set<Restart>();
  private readonly isolated = new Set<string>();
  private groupSize = 1;
  private sequence = 0;
  private isAdmitting = false;

  constructor(
    private readonly outbox: Outbox,
    private readonly timers: Timers,
  ) {}

  /** Loads the stored records. Returns the id of the job that must fail, if there is one. */
  recover(records: Iterable<readonly [id: string, record: CrashRecord]>): string | undefined {
    let cause: string | undefined;
    for (const [id, record] of records) {
      this.records.set(id, record);
      this.sequence = Math.max(this.sequence, record.sequence);
      if (record.count >= failAt) cause = id;
    }
    if (cause !== undefined) this.clearAll();
    // Jobs that are only attached, or that wait for a machine again, never enter.
    for (const id of this.records.keys()) {
      this.timers.after(probationMs, () => {
        if (!this.restarts.has(id)) this.clear(id);
      });
    }
    return cause;
  }

  /** Resolves when a recovered member of the job may be started. Pair it with `leave`. */
  enter(id: string): Promise<void> {
    const restart = this.restarts.get(id) ?? this.enqueue(id);
    restart.members += 1;
    return restart.admitted;
  }

  /** A member that entered has ended. */
  leave(id: string): void {
    const restart = this.restarts.get(id);
    if (restart === undefined) return;
    restart.members -= 1;
    if (restart.members > 0) return;
    this.restarts.delete(id);
    this.waiting.delete(restart);
    this.clear(id);
  }

  /** Whether the job's restart is waiting for other suspects. */
  isHolding(id: string): boolean {
    const restart = this.restarts.get(id);
    return restart !== undefined && this.waiting.has(restart);
  }

  /** Stops suspecting a job. */
  clear(id: string): void {
    if (this.records.delete(id)) this.outbox.persist(jobValue("crashes", id, null));
    if (this.isolated.delete(id)) void this.admitWaiting();
  }

  /** Ends the series of crashes, as a clean shutdown does. */
  clearAll(): void {
    this.waiting.clear();
    for (const id of this.records.keys()) this.clear(id);
  }

  private enqueue(id: string): Restart {
    const { promise: admitted, resolve: admit } = Promise.withResolvers<void>();
    const previous = this.records.get(id) ?? { count: 0, sequence: 0 };
    const restart = { id, previous, admitted, admit, members: 0 };
    this.restarts.set(id, restart);
    if (previous.count === 0) this.startProbation(restart, 1);
    else {
      this.waiting.add(restart);
      void this.admitWaiting();
    }
    return restart;
  }

  private async admitWaiting(): Promise<void> {
    if (this.isAdmitting || this.waiting.size === 0) return;
    this.isAdmitting = true;
    await this.timers.nextTurn();
    for (const restart of this.waiting) {
      if (restart.previous.count >= isolateAt) continue;
      this.startProbation(restart, restart.previous.count + 1);
      await this.timers.nextTurn();
    }
    this.isAdmitting = false;
    if (this.isolated.size > 0 || this.waiting.size === 0) return;
    const suspects = [...this.waiting].sort((a, b) => b.previous.sequence - a.previous.sequence);
    const group = suspects.slice(0, this.groupSize);
    this.groupSize *= 2;
    for (const restart of group) {
      this.isolated.add(restart.id);
      this.startProbation(restart, restart.previous.count + (group.length === 1 ? 1 : 0));
    }
  }

  private startProbation(restart: Restart, count: number): void {
    this.waiting.delete(restart);
    this.sequence += 1;
    const record = { count, sequence: this.sequence };
    this.records.set(restart.id, record);
    this.outbox.persist(jobValue("crashes", restart.id, record));
    this.outbox.afterCommit(restart.admit);
    this.timers.after(probationMs, () => this.clear(restart.id));
  }
}
