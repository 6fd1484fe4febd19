import type { JobController } from "../job/job-controller.js";
import type { Assigned, JobSpec } from "../job/job-spec.js";
import { originOf } from "./job-sets.js";

/**
 * The spec of a copy of a job that has failed or was cancelled. It waits for the latest copies of
 * the jobs in `after`, and throws if one of those has not been run again, or may have failed and is
 * forgotten.
 *
 * @returns undefined if the job, or its latest copy, has succeeded or still may
 */
export function planRerun(
  job: JobController,
  jobs: ReadonlyMap<string, JobController>,
  assigned: Assigned,
): JobSpec | undefined {
  const copies = new Map<number, JobController>();
  for (const it of jobs.values()) if (it.spec.copyOf) copies.set(it.spec.copyOf, it);
  const latestOf = (it: JobController): JobController => copies.get(originOf(it)) ?? it;
  if (!needsRerun(latestOf(job))) return undefined;
  const { spec, progress } = job;
  // A job that never left its wait may have needed a job that failed, and is now forgotten. For a
  // job that was unblocked, all jobs in `after` are known to have succeeded.
  const unknown = progress.isBlocked && spec.after?.find((id) => !jobs.has(id));
  if (unknown)
    throw new Error(
      `job "${spec.id}" needs job "${unknown}", which this pool no longer keeps: use submit instead`,
    );
  const awaited = spec.after?.flatMap((id) => jobs.get(id) ?? []).map(latestOf);
  const failed = awaited?.find(needsRerun)?.spec.id;
  if (failed !== undefined)
    throw new Error(
      `job "${spec.id}" needs job "${failed}", which did not succeed: rerun that first`,
    );
  const queue = job.findQueue()?.queueName;
  if (queue === undefined)
    throw new Error(`the queue of job "${spec.id}" no longer takes it: use submit with a queue`);
  return {
    ...spec,
    ...assigned,
    queue,
    copyOf: originOf(job),
    after: awaited?.map((it) => it.spec.id),
    priority: progress.priority ?? spec.priority,
    deadlineAt: spec.deadlineAt && spec.deadlineAt - spec.submittedAt + assigned.submittedAt,
  };
}

function needsRerun({ outcome }: JobController): boolean {
  return outcome === "failed" || outcome === "cancelled";
}
