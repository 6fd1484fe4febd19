import * as z from "zod";
import { priorityClassKey, withoutPriorityClass } from "../../kubernetes/offline/local-queues.js";
import type { KubernetesObject } from "../../kubernetes/offline/read-objects.js";
import { InputError } from "../logs/input-error.js";
import { listNames } from "../scenario/messages.js";
import type { Job } from "../workload.js";
import type { QueueSource } from "./source.js";

/** Reads Kueue's WorkloadPriorityClass. Throws `InputError`. */
export function readPriorityClass(
  { metadata, value }: KubernetesObject,
  source: QueueSource,
): void {
  const { data } = z.int32().safeParse(value);
  if (metadata?.name && data !== undefined) source.priorities.set(metadata.name, data);
  else {
    const subject = `WorkloadPriorityClass ${metadata?.name ?? "without a name"}`;
    throw new InputError(`${subject}: metadata.name and a 32-bit integer value are required`);
  }
}

/**
 * Gives each job the priority of its WorkloadPriorityClass. As in Kueue, that replaces the priority
 * of its pods for ordering and preemption. The label of the class is a tag of the job until the
 * class is found.
 */
export function withPriorities(
  given: readonly Job[],
  { priorities }: QueueSource,
): { readonly jobs: Job[]; readonly warnings: string[] } {
  const missing = new Set<string>();
  const jobs = given.map((job) => {
    const name = job.tags?.[priorityClassKey];
    if (name === undefined) return job;
    const priority = priorities.get(name);
    if (priority === undefined) missing.add(name);
    const { [priorityClassKey]: _, ...tags } = job.tags ?? {};
    return priority === undefined ? job : { ...job, tags, priority };
  });
  const warning = `the WorkloadPriorityClass ${listNames(missing)} ${withoutPriorityClass}`;
  return { jobs, warnings: missing.size > 0 ? [warning] : [] };
}
