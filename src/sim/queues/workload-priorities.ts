import * as z from "zod";
import type { KubernetesObject } from "../../kubernetes/exports/read-objects.js";
import { InputError } from "../logs/input-error.js";
import { listNames } from "../scenario/messages.js";
import type { Job } from "../workload.js";
import type { QueueSource } from "./source.js";

/** The label with which a job names a WorkloadPriorityClass. It is a tag until the class is found. */
export const priorityClassKey = "kueue.x-k8s.io/priority-class";

/** The end of the warning about classes that are missing. */
export const withoutPriorityClass =
  "is missing, so its jobs keep the priority of their pods; export workloadpriorityclasses too";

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

/** As in Kueue, the class of a job replaces the priority of its pods for ordering and preemption. */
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
