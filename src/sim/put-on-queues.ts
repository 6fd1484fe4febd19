import type { QueueConfig, SchedulerConfig } from "../core/model/config.js";
import { withTopologyLevels } from "./domains.js";
import type { Workload } from "./workload.js";

/**
 * Replaces the queue configuration. Without placement rules, a job whose queue does not exist moves
 * to the only leaf with the same name.
 */
export function putOnQueues(workload: Workload, queues: SchedulerConfig): Workload {
  const config = withTopologyLevels(queues, workload.config.partitions[0]?.topologyLevels);
  const partition = config.partitions.find(({ name }) => name === "default");
  if (partition === undefined || (partition.placementRules ?? []).length > 0) {
    return { ...workload, config };
  }
  const paths = leavesBelow(partition.root, partition.root.name);
  const known = new Set(paths);
  const named = new Map<string, string[]>();
  for (const path of paths) {
    const name = nameOf(path);
    named.set(name, [...(named.get(name) ?? []), path]);
  }
  const jobs = workload.jobs.map((job) => {
    const [only, another] = known.has(job.queue) ? [] : (named.get(nameOf(job.queue)) ?? []);
    return only === undefined || another !== undefined ? job : { ...job, queue: only };
  });
  return { ...workload, config, jobs };
}

function leavesBelow({ queues = [], parent }: QueueConfig, path: string): readonly string[] {
  if (queues.length === 0) return parent === true ? [] : [path];
  return queues.flatMap((queue) => leavesBelow(queue, `${path}.${queue.name}`));
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf(".") + 1);
}
