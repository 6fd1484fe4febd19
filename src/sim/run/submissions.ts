import { ascending } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { Job, Workload } from "../workload.js";

interface Dependent {
  readonly index: number;
  readonly thinkMs: Millis;
  /** Its dependencies that have not ended. */
  left: number;
}

/** The submission times of a workload's jobs. */
export class Submissions {
  /** The indices of the jobs without dependencies, by time and then by index. */
  private readonly order: readonly number[];
  private next = 0;
  /** The dependents of each job, by its id. */
  private readonly waiting = new Map<string, Dependent[]>();

  constructor(private readonly jobs: Workload["jobs"]) {
    const free: number[] = [];
    for (const [index, job] of jobs.entries())
      if (!this.addIfDependent(job, index)) free.push(index);
    // The sort is stable, so jobs with equal times stay in the order of the workload.
    this.order = free.sort(ascending((index) => this.at(index)));
  }

  /** The next submission of a job without dependencies; null if there is none. */
  get nextAt(): Millis | null {
    const index = this.order[this.next];
    return index === undefined ? null : this.at(index);
  }

  /** Removes and returns the indices of the jobs that are due by `now`. */
  take(now: Millis): readonly number[] {
    const from = this.next;
    while (this.nextAt !== null && this.nextAt <= now) this.next += 1;
    return this.order.slice(from, this.next);
  }

  /** Marks a job as ended. Returns the jobs that this unblocks, with their submission times. */
  release(id: string, now: Millis): readonly { readonly index: number; readonly at: Millis }[] {
    const waiting = this.waiting.get(id) ?? [];
    this.waiting.delete(id);
    for (const one of waiting) one.left -= 1;
    const free = waiting.filter(({ left }) => left === 0);
    return free.map(({ index, thinkMs }) => {
      return { index, at: Math.max(now + thinkMs, this.at(index)) };
    });
  }

  private addIfDependent({ after }: Job, index: number): boolean {
    const before = new Set(after?.jobs);
    if (after === undefined || before.size === 0) return false;
    const waiting = { index, thinkMs: after.thinkMs, left: before.size };
    for (const id of before) {
      this.waiting.getOrInsert(id, []).push(waiting);
    }
    return true;
  }

  private at(index: number): Millis {
    return this.jobs[index]?.submitAt ?? 0;
  }
}
