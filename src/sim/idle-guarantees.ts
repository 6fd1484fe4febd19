import type { QueueConfig } from "../core/model/config.js";
import { declarationOf } from "./run/requests.js";
import { gateOf } from "./run/simulate.js";
import type { SimulationSettings } from "./settings.js";
import type { Workload } from "./workload.js";

/**
 * Warns if queues have guarantees that the gangs of a run cannot reclaim. With the start gate
 * `fit`, a gang that consists only of placeholders waits until it fits, and so never preempts.
 */
export function warnOfIdleGuarantees(workload: Workload, settings: SimulationSettings): string[] {
  const { config, jobs } = workload;
  const isIdle =
    gateOf(workload, settings) === "fit" &&
    config.partitions.some(
      ({ root, preemption }) => preemption?.enabled !== false && hasGuarantee(root),
    ) &&
    jobs.some((job) => job.gang && declarationOf(job, settings) === undefined);
  const problem = `in ${settings.profile} with the start gate fit, placeholder gangs never preempt`;
  return isIdle ? [`${problem}; to let them reclaim a guarantee, use the profile batch`] : [];
}

function hasGuarantee({ guaranteed, template, queues = [] }: QueueConfig): boolean {
  return Boolean(guaranteed ?? template?.guaranteed) || queues.some(hasGuarantee);
}
