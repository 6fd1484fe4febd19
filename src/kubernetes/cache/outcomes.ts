import type { JobOutcome, OutcomeListener } from "../../host/scheduler-events.js";
import type { JobFacts } from "../objects/read-job.js";
import type { Application } from "./entries.js";

/**
 * Reports finished jobs for the metrics. A Job counts once, by its status, whatever its retries. Any
 * other application counts when its last pod is gone, unless all were deleted unfinished.
 */
export class Outcomes {
  listeners: readonly OutcomeListener[] = [];
  private readonly queuesOfJobs = new Map<string, string>();
  private readonly applications = new WeakMap<
    Application,
    { queue: string; outcome?: JobOutcome }
  >();

  /**
   * An application was accepted or a pod was placed, so earlier failures have been retried.
   *
   * @param jobKey  of the pod's Job, if that is in the book
   */
  watch(app: Application, queue: string, jobKey: string | undefined): void {
    if (jobKey === undefined) this.applications.set(app, { queue });
    else this.queuesOfJobs.set(jobKey, queue);
  }

  /** A pod has changed. `outcome` is set if it has ended by itself. */
  noteEnd(app: Application | null | undefined, outcome: JobOutcome | undefined): void {
    const known = app ? this.applications.get(app) : undefined;
    if (known && outcome && known.outcome !== "failed") known.outcome = outcome;
  }

  /** The application has no member left. */
  noteEmpty(app: Application): void {
    const known = this.applications.get(app);
    this.applications.delete(app);
    if (known?.outcome) this.report(known.queue, known.outcome);
  }

  /** @param job  null if it was deleted */
  noteJob(key: string, job: JobFacts | null): void {
    const queue = this.queuesOfJobs.get(key);
    if (job === null || job.outcome) this.queuesOfJobs.delete(key);
    if (queue !== undefined && job?.outcome) this.report(queue, job.outcome);
  }

  private report(queue: string, outcome: JobOutcome): void {
    for (const listener of this.listeners) listener(queue, outcome);
  }
}
