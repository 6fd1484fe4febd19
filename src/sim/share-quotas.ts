import type { QueueConfig, SchedulerConfig } from "../core/model/config.js";
import type { Resources } from "../core/model/resources/resources.js";
import { renderAmount } from "../query/render-amount.js";
import { capacityOf, type Workload } from "./workload.js";

const fence = Object.freeze({ "priority.policy": "fence" });

/**
 * Turns each queue's maximum into a guarantee, so that it can borrow idle capacity and reclaim its
 * own. An existing guarantee stays, and so does a maximum of 0, which forbids a resource. The queue
 * also gets a priority fence, because a borrower with a higher priority could not be preempted.
 *
 * @returns undefined if no queue has a maximum
 */
export function shareQuotas(config: SchedulerConfig): SchedulerConfig | undefined {
  if (!config.partitions.some(({ root }) => hasQuota(root))) return undefined;
  // Without its switches, a partition preempts for guarantees.
  const partitions = config.partitions.map(({ root, preemption: _, ...partition }) => ({
    ...partition,
    root: share(root),
  }));
  return { partitions };
}

/** Quotas often add up to more than their parent, but guarantees that do cannot all be kept. */
export function warnOfExcessGuarantees(workload: Workload): string[] {
  const { config, resource, autoscaler } = workload;
  const totalOf = ({ guaranteed, queues = [] }: QueueConfig): number =>
    guaranteed?.[resource] ?? queues.reduce((sum, queue) => sum + totalOf(queue), 0);
  const root = config.partitions.find(({ name }) => name === "default")?.root;
  const check = (
    { queues = [] }: QueueConfig,
    path: string,
    available: number | undefined,
  ): string[] => {
    const below = queues.flatMap((each) =>
      check(each, `${path}.${each.name}`, each.guaranteed?.[resource]),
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
  return Boolean(convert(queue) ?? convert(queue.template ?? {}) ?? queue.queues?.some(hasQuota));
}

function share(original: QueueConfig): QueueConfig {
  const { template, queues } = original;
  const queue = {
    ...original,
    ...(template && { template: { ...template, ...convert(template) } }),
    ...(queues && { queues: queues.map(share) }),
  };
  const converted = convert(queue);
  if (converted === undefined) return queue;
  const { max, ...rest } = { ...queue, ...converted };
  return { ...rest, priorityPolicy: "fence", ...(max && { max }) };
}

/** The settings that a queue and a template have in common. */
interface Quota {
  readonly max?: Resources | null;
  readonly guaranteed?: Resources | null;
  readonly properties?: Readonly<Record<string, string>>;
}

function convert({
  max,
  guaranteed,
  properties,
}: Quota): (Required<Quota> & { guaranteed: Resources }) | undefined {
  const limits = Object.entries(max ?? {});
  const forbidden = limits.filter(([, amount]) => amount === 0);
  if (forbidden.length === limits.length) return undefined;
  return {
    max: forbidden.length === 0 ? null : Object.fromEntries(forbidden),
    guaranteed: { ...Object.fromEntries(limits.filter(([, amount]) => amount > 0)), ...guaranteed },
    properties: { ...properties, ...fence },
  };
}
