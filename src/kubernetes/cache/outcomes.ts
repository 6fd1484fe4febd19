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
   * Starts to watch for the outcome of an accepted application or a placed pod. Earlier failures of
   * the application are forgotten, because they have been retried.
   *
   * @param jobKey  the key of the pod's Job, if that is in the book
   */
  watch(app: Application, queue: string, jobKey: string | undefined): void {
    if (jobKey === undefined) this.applications.set(app, { queue });
    else this.queuesOfJobs.set(jobKey, queue);
  }

  /** Records how a pod has ended, if it has ended by itself. A failure outweighs any success. */
  noteEnd(app: Application | null | undefined, outcome: JobOutcome | undefined): void {
    const known = app ? this.applications.get(app) : undefined;
    if (known && outcome && known.outcome !== "failed") known.outcome = outcome;
  }

  noteEmpty(app: Application): void {
    const known = this.applications.get(app);
    this.applications.delete(app);
    if (known?.outcome) this.report(known.queue, known.outcome);
  }

  /**
   * Reports the outcome of a watched Job once its status shows one.
   *
   * @param job  null if it was deleted
   */
  noteJob(key: string, job: JobFacts | null): void {
    const queue = this.queuesOfJobs.get(key);
    if (job === null || job.outcome) this.queuesOfJobs.delete(key);
    if (queue !== undefined && job?.outcome) this.report(queue, job.outcome);
  }

  private report(queue: string, outcome: JobOutcome): void {
    for (const listener of this.listeners) listener(queue, outcome);
  }
}
