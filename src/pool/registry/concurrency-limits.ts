import type { JobController } from "../job/job-controller.js";

/** The unfinished jobs of one user with the same `concurrency.key`, except those blocked by `after`. */
interface Group {
  /** The jobs that count towards the limit: from their release to the scheduler until their end. */
  readonly admitted: Set<JobController>;
  /** The blocked jobs, the next one first. */
  readonly waiting: Set<JobController>;
}

/**
 * Enforces the option `concurrency`. A job that waits for its turn is unknown to the scheduler, so
 * it neither reserves nor preempts. Nothing is stored here, because a job's `isBlocked` says enough.
 */
export class ConcurrencyLimits {
  private readonly groups = new Map<string, Group>();

  /** Counts a job that may go to the scheduler, and returns true. Any other waits for its turn. */
  admit(job: JobController): boolean {
    const group = this.groupOf(job);
    if (group === undefined || group.admitted.has(job)) return true;
    if (group.admitted.size >= (job.spec.concurrency?.limit ?? 0)) {
      group.waiting.add(job);
      return false;
    }
    group.waiting.delete(job);
    group.admitted.add(job);
    return true;
  }

  /** Counts a job that was admitted before the pool's restart. */
  recover(job: JobController): void {
    this.groupOf(job)?.admitted.add(job);
  }

  /** Passes the place of an ended job on, in the call that persists its end. */
  onEnded(job: JobController): void {
    const group = this.groupOf(job);
    if (group === undefined) return;
    group.waiting.delete(job);
    group.admitted.delete(job);
    for (const next of group.waiting) {
      if (!this.admit(next)) break;
      next.unblock();
    }
    if (group.admitted.size === 0) this.groups.delete(keyOf(job));
  }

  private groupOf(job: JobController): Group | undefined {
    const create = (): Group => ({ admitted: new Set(), waiting: new Set() });
    return job.spec.concurrency && this.groups.getOrInsertComputed(keyOf(job), create);
  }
}

function keyOf({ spec }: JobController): string {
  return JSON.stringify([spec.user, spec.concurrency?.key]);
}
