// Members of jobs may run inside the pool's own process, the *host*. One job can then crash the
// host, and would do so again after each recovery. This file finds that job, without blaming the
// jobs beside it.
//
// Before a recovered job starts again, a `CrashRecord` is persisted with a count. If the host
// survives the next minute, the job's *probation*, the record is deleted. So a record that a
// recovery finds belongs to a *suspect*. The count that was found decides how the job is *admitted*
// (started):
//
// - 0, or no record: at once, together with all other such jobs.
// - 1: one job per turn of the event loop, so that the records show which was started last.
// - 2 to 4: in *isolation*. The job that was started last goes first, alone. Each probation that
//   passes admits a group of twice the size. Only a job that is alone in its group has its count
//   raised.
// - 5: the job fails, and all other jobs are cleared.
//
// For example, of the jobs a, b and c, b crashes the host at once. The first recovery starts all
// three, the second a and then b, and the third c and then b. The next two start only b, and the
// sixth fails b.

import type { Timers } from "../timers.js";
import type { Outbox } from "./outbox.js";
import { jobValue } from "./stored-values.js";

/** What is stored of a recovered job during its probation. */
export interface CrashRecord {
  /** How many restarts of the job in a row the host did not survive. */
  readonly count: number;
  /** Increases with each record: the job that was started last is the likeliest cause. */
  readonly sequence: number;
}

const probationMs = 60_000;
const isolateAt = 2;
/** At this count the job fails. Counts above `isolateAt` are only reached in isolation. */
const failAt = 5;

/** A recovered job whose members are to be started again. */
interface Restart {
  readonly id: string;
  /** The record that the recovery found; its count is 0 if there was none. */
  readonly previous: CrashRecord;
  readonly admitted: Promise<void>;
  readonly admit: () => void;
  /** How many of its members have called `enter`, and not yet `leave`. */
  members: number;
}

/** Decides when the recovered jobs start again, and which of them keeps crashing the host. */
export class CrashGuard {
  /** The stored record of each suspect, by job id. */
  private readonly records = new Map<string, CrashRecord>();
  /** By job id, the jobs that have a member between `enter` and `leave`. */
  private readonly restarts = new Map<string, Restart>();
  private readonly waiting = new Set<Restart>();
  /** The ids of the isolated group that is on probation. */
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
    // A job whose members have survived the crash, or that waits for a machine again, never calls
    // `enter`. Its record is deleted after one probation.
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

  /** Notes the end of a member that has entered. With the job's last one, the job is cleared. */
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
    // The new count includes the start that follows, so a job without a record gets 1.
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
    // Let the other recovered jobs enter first.
    await this.timers.nextTurn();
    for (const restart of this.waiting) {
      if (restart.previous.count >= isolateAt) continue;
      this.startProbation(restart, restart.previous.count + 1);
      // If this job crashes the host at once, it does so before the next job's record is written.
      await this.timers.nextTurn();
    }
    this.isAdmitting = false;
    // All that still wait need isolation. Admit the next group only once the previous one has
    // passed its probation: `clear` then calls this again.
    if (this.isolated.size > 0 || this.waiting.size === 0) return;
    const suspects = [...this.waiting].sort((a, b) => b.previous.sequence - a.previous.sequence);
    const group = suspects.slice(0, this.groupSize);
    this.groupSize *= 2;
    for (const restart of group) {
      this.isolated.add(restart.id);
      // A crash within a larger group does not show which job caused it, so the counts stay.
      this.startProbation(restart, restart.previous.count + (group.length === 1 ? 1 : 0));
    }
  }

  /**
   * Persists a job's record with this count, and only then admits it, so that a crash leaves a
   * trace.
   */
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
