// Implements the setting `quotas=shared`, which shows what a cluster would gain if queues lent each
// other their idle quota. Each queue's maximum becomes a guarantee: the queue may use more while
// capacity is idle, and may preempt borrowers to get its guarantee back. For example,
// `max: { gpu: 8 }` becomes `guaranteed: { gpu: 8 }` without a maximum.
//
// Each converted queue also gets a priority fence, which hides the priorities of its jobs from
// other queues. Without it, a borrower with a higher priority could not be preempted.
//
// A maximum can be in three places, and `toShared` converts each of them:
//
// - on a configured queue;
// - in a template, which has the settings for dynamic leaves;
// - in the tags of a job, which set the quota of its dynamic leaf.

import { findTag } from "../../core/model/application/tags.js";
import type { QueueConfig, SchedulerConfig } from "../../core/model/config.js";
import { formatTagResources, parseTagResources } from "../../core/model/queue/tag-resources.js";
import { guaranteeOf, maximumOf } from "../../core/model/resources/quota.js";
import type { Resources } from "../../core/model/resources/resources.js";
import { renderAmount } from "../../query/render-amount.js";
import { sumFlavors } from "../flavors.js";
import { capacityOf, type Job, type Workload, withRoots } from "../workload.js";
import { withDynamicProperties } from "./template-properties.js";

const fence = Object.freeze({ "priority.policy": "fence" });
/** The application tag that sets the maximum of a dynamic leaf. */
export const maxTag = "namespace.resourcequota";
/** The application tag that sets the guarantee of a dynamic leaf. */
export const guaranteeTag = "namespace.resourceguaranteed";
/**
 * The queue property that marks a preemption fence as imported from Kueue, whose queues do not
 * reclaim by default. Such a fence keeps a queue from preempting other queues to get its guarantee
 * back, so sharing removes it.
 */
export const importedFence = "kueue.reclaimwithincohort";
/** The maximum that stands for no maximum. */
export const unlimited: number = Number.MAX_SAFE_INTEGER;

/**
 * Turns all maximums of a workload into guarantees. A tag cannot set a priority fence, so if any
 * tag is converted, all dynamic leaves get one.
 *
 * @returns undefined if no queue has a maximum
 */
export function shareWorkloadQuotas(workload: Workload): Workload | undefined {
  // Quota tags apply only to dynamic leaves, so they matter only if a rule creates queues.
  const createsQueues = workload.config.partitions.some(({ placementRules = [] }) =>
    placementRules.some(({ create }) => create),
  );
  const jobs = createsQueues ? workload.jobs.map(shareTags) : workload.jobs;
  if (jobs.every((job, index) => job === workload.jobs[index])) {
    const config = shareQuotas(workload.config);
    return config && { ...workload, config };
  }
  const shared = { ...workload, jobs, config: shareConfig(workload.config) };
  return withRoots(shared, (root) => withDynamicProperties(root, fence));
}

/**
 * Converts the maximums of a configuration, as `toShared` describes.
 *
 * @returns undefined if no queue has a maximum
 */
export function shareQuotas(config: SchedulerConfig): SchedulerConfig | undefined {
  return config.partitions.some(({ root }) => hasQuota(root)) ? shareConfig(config) : undefined;
}

function shareConfig(config: SchedulerConfig): SchedulerConfig {
  // Dropping `preemption` restores the default, in which queues preempt to reclaim a guarantee.
  const partitions = config.partitions.map(({ root, preemption: _, ...partition }) => ({
    ...partition,
    root: shareQueue(root),
  }));
  return { partitions };
}

/**
 * Warns of each queue whose children are guaranteed more than it is, and of guarantees that exceed
 * the cluster. Maximums often add up to more than that, but such guarantees cannot all be kept.
 * Only the resource that the workload counts is checked.
 */
export function warnOfExcessGuarantees(workload: Workload): string[] {
  const { config, resource, autoscaler } = workload;
  // A queue's guarantee, or else the sum of those below it.
  const totalOf = ({ guaranteed, queues = [] }: QueueConfig): number =>
    sumFlavors(guaranteed)[resource] ?? queues.reduce((sum, queue) => sum + totalOf(queue), 0);
  const root = config.partitions.find(({ name }) => name === "default")?.root;
  // `available` is what the queue has for its children: its own guarantee, or for the root the
  // cluster's capacity. Undefined: there is no bound.
  const check = (
    { queues = [] }: QueueConfig,
    path: string,
    available: number | undefined,
  ): string[] => {
    const below = queues.flatMap((each) =>
      check(each, `${path}.${each.name}`, sumFlavors(each.guaranteed)[resource]),
    );
    const total = queues.reduce((sum, queue) => sum + totalOf(queue), 0);
    if (available === undefined || total <= available) return below;
    const [promised, present] = [total, available].map((amount) => renderAmount(resource, amount));
    const owner = path === "root" ? "the cluster" : `their parent ${path}`;
    return [
      `the guarantees add up to ${promised} ${resource} but ${owner} has ${present}, ` +
        "so jobs can wait within their guarantee",
      ...below,
    ];
  };
  // A cluster with an autoscaler has no fixed capacity to compare with.
  return root ? check(root, "root", autoscaler ? undefined : capacityOf(workload)) : [];
}

function hasQuota(queue: QueueConfig): boolean {
  return Boolean(toShared(queue) ?? toShared(queue.template ?? {}) ?? queue.queues?.some(hasQuota));
}

function shareQueue(original: QueueConfig): QueueConfig {
  const { template, queues } = original;
  const queue = {
    ...original,
    ...(template && { template: { ...template, ...toShared(template) } }),
    ...(queues && { queues: queues.map(shareQueue) }),
  };
  const converted = toShared(queue);
  if (converted === undefined) return queue;
  // A template has null for no maximum, but a queue must leave the field out.
  const { max, ...rest } = { ...queue, ...converted };
  return { ...rest, priorityPolicy: "fence", ...(max && { max }) };
}

/**
 * Moves the maximum in a job's tags into its guarantee tag. Returns the same job if there is none.
 */
function shareTags(job: Job): Job {
  const { tags = {} } = job;
  // A parsed tag has its amounts in the field `max`, even if it is a guarantee.
  const max = maximumOf(parseTagResources(findTag(tags, maxTag)));
  if (max === null) return job;
  const guaranteed = guaranteeOf(parseTagResources(findTag(tags, guaranteeTag)));
  const converted = toShared({ max: max.max, guaranteed: guaranteed?.max ?? null });
  if (converted === undefined) return job;
  // Tag names ignore case, so every spelling of the two old tags is removed.
  const kept = Object.entries(tags).filter(
    ([name]) => ![maxTag, guaranteeTag].includes(name.toLowerCase()),
  );
  const shared = {
    [guaranteeTag]: formatTagResources(Object.entries(converted.guaranteed)),
    ...(converted.max && { [maxTag]: formatTagResources(Object.entries(converted.max)) }),
  };
  return { ...job, tags: { ...Object.fromEntries(kept), ...shared } };
}

/** The settings that a queue and a template have in common. */
interface Quota {
  readonly max?: Resources | null;
  readonly guaranteed?: Resources | null;
  readonly properties?: Readonly<Record<string, string>>;
}

/**
 * Returns the settings that replace a quota. An existing guarantee wins over the maximum. A maximum
 * of 0 stays, because it forbids the resource. Undefined if there is no maximum other than 0 or
 * `unlimited`.
 */
function toShared({
  max,
  guaranteed,
  properties,
}: Quota): (Required<Quota> & { guaranteed: Resources }) | undefined {
  const limits = Object.entries(max ?? {});
  const forbidden = limits.filter(([, amount]) => amount === 0);
  const positive = limits.filter(([, amount]) => amount > 0 && amount < unlimited);
  // A resource may be guaranteed by flavor (`gpu@h100`) or as a whole (`gpu`), but not both. So a
  // maximum on `gpu` is dropped if `gpu@h100` has or gets a guarantee.
  const types = [...positive.map(([type]) => type), ...Object.keys(guaranteed ?? {})];
  const added = positive.filter(([type]) => !types.some((each) => each.startsWith(`${type}@`)));
  if (positive.length === 0) return undefined;
  const reclaims = properties?.[importedFence] && { "preemption.policy": "default" };
  return {
    max: forbidden.length === 0 ? null : Object.fromEntries(forbidden),
    guaranteed: { ...Object.fromEntries(added), ...guaranteed },
    properties: { ...properties, ...fence, ...reclaims },
  };
}
