import type { QueueConfig } from "../../core/model/config.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { peakOf } from "../wait-gap.js";
import { type Job, jobSize, runTimeOf, type Workload, withRoots } from "../workload.js";

/**
 * Makes each leaf's recorded peak usage of the workload's resource its maximum.
 *
 * @returns undefined if no configured leaf has jobs with recorded start times
 */
export function withObservedQuotas(workload: Workload): Workload | undefined {
  const { resource } = workload;
  const amountIn = (job: Job): number => amountOf(jobSize(job), resource);
  const byQueue = Map.groupBy(workload.jobs, (job) => job.queue.toLowerCase());
  let isChanged = false;
  const visit = (queue: QueueConfig, path: string): QueueConfig => {
    if (queue.queues?.length)
      return { ...queue, queues: queue.queues.map((each) => visit(each, `${path}.${each.name}`)) };
    const jobs = byQueue.get(path.toLowerCase()) ?? [];
    const runs = jobs.flatMap((job) => {
      if (job.recordedWaitMs === undefined) return [];
      const startAt = job.submitAt + job.recordedWaitMs;
      return { job, startAt, endAt: startAt + runTimeOf(job) };
    });
    const peak = peakOf(runs, ({ job }) => amountIn(job));
    if (peak === 0) return queue;
    isChanged = true;
    // A maximum below the guarantee would be invalid. A job without a recorded start is not in the
    // peak, but must still be able to run.
    const least = queue.guaranteed?.[resource] ?? 0;
    const max = jobs.reduce((most, job) => Math.max(most, amountIn(job)), Math.max(peak, least));
    return { ...queue, max: { ...queue.max, [resource]: max } };
  };
  const observed = withRoots(workload, (root) => visit(root, root.name));
  return isChanged ? observed : undefined;
}
