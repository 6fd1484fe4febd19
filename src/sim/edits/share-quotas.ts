import { findTag } from "../../core/model/application/tags.js";
import type { QueueConfig, SchedulerConfig } from "../../core/model/config.js";
import { formatTagResources, parseTagResources } from "../../core/model/queue/tag-resources.js";
import { guaranteeOf, maximumOf } from "../../core/model/resources/quota.js";
import type { Resources } from "../../core/model/resources/resources.js";
import { renderAmount } from "../../query/render-amount.js";
import { sumFlavors } from "../flavors.js";
import { capacityOf, type Job, type Workload } from "../workload.js";
import { withDynamicProperties } from "./template-properties.js";

const fence = Object.freeze({ "priority.policy": "fence" });
/** The tag that sets the maximum of a dynamic leaf. */
export const maxTag = "namespace.resourcequota";
/** The tag that sets its guarantee. */
export const guaranteeTag = "namespace.resourceguaranteed";
/** Marks a preemption fence that only stands for Kueue's default, and that sharing removes. */
export const importedFence = "kueue.reclaimwithincohort";
/** The maximum that stands for no maximum. */
export const unlimited: number = Number.MAX_SAFE_INTEGER;

/**
 * Applies `shareQuotas`, and converts the maximums that application tags give to dynamic leaves in
 * the same way. A tag cannot set a priority fence, so all dynamic leaves then get one.
 *
 * @returns undefined if no queue has a maximum
 */
export function shareWorkloadQuotas(workload: Workload): Workload | undefined {
  const createsQueues = workload.config.partitions.some(({ placementRules = [] }) =>
    placementRules.some(({ create }) => create),
  );
  const jobs = createsQueues ? workload.jobs.map(shareTags) : workload.jobs;
  if (jobs.every((job, index) => job === workload.jobs[index])) {
    const config = shareQuotas(workload.config);
    return config && { ...workload, config };
  }
  const partitions = shareConfig(workload.config).partitions.map((partition) => ({
    ...partition,
    root: withDynamicProperties(partition.root, fence),
  }));
  return { ...workload, jobs, config: { partitions } };
}

/**
 * Turns each queue's maximum into a guarantee, so that it can borrow idle capacity and reclaim its
 * own. An existing guarantee stays, and so does a maximum of 0, which forbids a resource. The queue
 * also gets a priority fence, because a borrower with a higher priority could not be preempted.
 *
 * @returns undefined if no queue has a maximum
 */
export function shareQuotas(config: SchedulerConfig): SchedulerConfig | undefined {
  return config.partitions.some(({ root }) => hasQuota(root)) ? shareConfig(config) : undefined;
}

function shareConfig(config: SchedulerConfig): SchedulerConfig {
  // Without its switches, a partition preempts for guarantees.
  const partitions = config.partitions.map(({ root, preemption: _, ...partition }) => ({
    ...partition,
    root: shareQueue(root),
  }));
  return { partitions };
}

/** Quotas often add up to more than their parent, but guarantees that do cannot all be kept. */
export function warnOfExcessGuarantees(workload: Workload): string[] {
  const { config, resource, autoscaler } = workload;
  const totalOf = ({ guaranteed, queues = [] }: QueueConfig): number =>
    sumFlavors(guaranteed)[resource] ?? queues.reduce((sum, queue) => sum + totalOf(queue), 0);
  const root = config.partitions.find(({ name }) => name === "default")?.root;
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
  const { max, ...rest } = { ...queue, ...converted };
  return { ...rest, priorityPolicy: "fence", ...(max && { max }) };
}

/** Returns the same job if its tags set no maximum. */
function shareTags(job: Job): Job {
  const { tags = {} } = job;
  const max = maximumOf(parseTagResources(findTag(tags, maxTag)));
  if (max === null) return job;
  const guaranteed = guaranteeOf(parseTagResources(findTag(tags, guaranteeTag)));
  const converted = toShared({ max: max.max, guaranteed: guaranteed?.max ?? null });
  if (converted === undefined) return job;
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

function toShared({
  max,
  guaranteed,
  properties,
}: Quota): (Required<Quota> & { guaranteed: Resources }) | undefined {
  const limits = Object.entries(max ?? {});
  const forbidden = limits.filter(([, amount]) => amount === 0);
  const positive = limits.filter(([, amount]) => amount > 0 && amount < unlimited);
  // A resource is guaranteed either by flavor or as a whole. Source: K-03.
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
