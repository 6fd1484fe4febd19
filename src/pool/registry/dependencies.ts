import type { JobController } from "../job/job-controller.js";
import { causeOf } from "./job-sets.js";

/** The jobs that wait for other jobs. They are unknown to the scheduler until those succeed. */
export class Dependencies {
  /** By the id of an active job, the jobs that wait for it. */
  private readonly dependents = new Map<string, Set<JobController>>();
  /** For each job that waits, the ids of the jobs that have yet to succeed. */
  private readonly missing = new WeakMap<JobController, Set<string>>();
  /** Ended jobs whose dependents have not been notified. Recursion would fail on a long chain. */
  private readonly ended: JobController[] = [];

  awaitedBy(job: JobController): readonly string[] {
    return [...(this.missing.get(job) ?? [])];
  }

  /** Makes a job wait for others, which may have ended already. */
  add(job: JobController, awaited: readonly JobController[]): void {
    const failed = awaited.find(({ outcome }) => outcome !== undefined && outcome !== "succeeded");
    if (failed !== undefined) return fail(job, failed);
    const ids = awaited.filter(({ outcome }) => outcome === undefined).map(({ spec }) => spec.id);
    if (ids.length === 0) return job.unblock();
    this.missing.set(job, new Set(ids));
    for (const id of ids) this.dependents.set(id, (this.dependents.get(id) ?? new Set()).add(job));
  }

  /** Releases or fails the dependents of a job, in the call that persists its end. */
  onEnded(job: JobController): void {
    for (const id of this.missing.get(job) ?? []) this.dependents.get(id)?.delete(job);
    this.missing.delete(job);
    // A job that ends while the loop below runs is only queued, and that loop reaches it.
    if (!this.dependents.has(job.spec.id) || this.ended.push(job) > 1) return;
    for (const next of this.ended) this.tellDependents(next);
    this.ended.length = 0;
  }

  private tellDependents(ended: JobController): void {
    const { id } = ended.spec;
    for (const job of this.dependents.get(id) ?? []) {
      const missing = this.missing.get(job);
      missing?.delete(id);
      if (ended.outcome !== "succeeded") fail(job, ended);
      else if (missing?.size === 0) job.unblock();
    }
    this.dependents.delete(id);
  }
}

function fail(job: JobController, awaited: JobController): void {
  const { spec, outcome } = awaited;
  job.update({ cause: causeOf(awaited) });
  const what = outcome === "cancelled" ? "was cancelled" : "failed";
  job.stop({ state: "failed", why: `it waited for job "${spec.id}", which ${what}` });
}
