import type { Queue } from "../core/model/queue/queue.js";
import { parentPath, pathToRoot } from "../core/model/queue/tree.js";
import { amountOf, plus, type ResourceType } from "../core/model/resources/resources.js";
import { sumFlavors } from "../sim/flavors.js";
import type { HeldJob } from "../sim/policy.js";
import { sizeOf } from "../sim/workload.js";
import { fairShares, type ShareRequest } from "./fair-shares.js";
import type { QueueSample } from "./sample.js";
import { sumOf } from "./sums.js";

interface QueueLoad extends Pick<Queue, "path" | "allocated" | "pending"> {
  readonly settings: Partial<Queue["settings"]>;
}

/** Adds held jobs to what queues have pending. A dynamic queue may have been removed as empty. */
export function withHeldJobs(queues: Iterable<Queue>, held: readonly HeldJob[]): QueueLoad[] {
  const loads = new Map<string, QueueLoad>([...queues].map((queue) => [queue.path, queue]));
  for (const [leaf, jobs] of Map.groupBy(held, ({ leaf }) => leaf)) {
    const size = sizeOf(jobs.flatMap(({ job }) => job.groups));
    for (const path of pathToRoot(leaf)) {
      const { settings = {}, allocated = {}, pending = {} } = loads.get(path) ?? {};
      loads.set(path, { path, settings, allocated, pending: plus(pending, size) });
    }
  }
  return [...loads.values()];
}

/**
 * The usage, demand and fair share of each active leaf queue, by path. Fair shares divide the
 * capacity from the root down, within each queue's maximum.
 *
 * @param capacity  the cluster's total of the resource
 * @param partitions  by path, the capacity of the Slurm partitions to which a leaf is confined
 */
export function sampleQueues(
  queues: Iterable<QueueLoad>,
  resource: ResourceType,
  capacity: number,
  partitions: ReadonlyMap<string, number>,
): ReadonlyMap<string, QueueSample> {
  const samples = new Map<string, QueueSample>();
  const descend = ({ path, used, pending, below }: Branch, entitled: number): void => {
    if (below.length === 0) samples.set(path, { used, pending, entitled: Math.round(entitled) });
    const parts = fairShares(entitled, below);
    for (const [i, branch] of below.entries()) descend(branch, parts[i] ?? 0);
  };
  for (const root of branchesOf(queues, resource, partitions))
    descend(root, Math.min(capacity, root.demand));
  return samples;
}

/** A queue with usage or demand, and its active children. */
interface Branch extends ShareRequest {
  readonly path: string;
  readonly used: number;
  readonly pending: number;
  readonly below: readonly Branch[];
}

function branchesOf(
  queues: Iterable<QueueLoad>,
  resource: ResourceType,
  partitions: ReadonlyMap<string, number>,
): readonly Branch[] {
  const active = [...queues].filter(
    ({ allocated, pending }) => amountOf(allocated, resource) + amountOf(pending, resource) !== 0,
  );
  const byParent = Map.groupBy(active, ({ path }) => parentPath(path) ?? null);
  const branchesBelow = (path: string | null): readonly Branch[] =>
    (byParent.get(path) ?? []).map((queue) => {
      const branch = branchOf(queue, resource, branchesBelow(queue.path));
      return { ...branch, demand: Math.min(branch.demand, partitions.get(queue.path) ?? Infinity) };
    });
  return branchesBelow(null);
}

/**
 * Computes the demand and guarantee of a queue from its own figures and its active children. A
 * queue without a guarantee gets the sum of its children's, each capped by that child's demand.
 */
function branchOf(
  { path, settings, allocated, pending: wanted }: QueueLoad,
  resource: ResourceType,
  below: readonly Branch[],
): Branch {
  const used = amountOf(allocated, resource);
  const pending = amountOf(wanted, resource);
  const isLeaf = below.length === 0;
  const demand = isLeaf ? used + pending : sumOf(below.map((branch) => branch.demand));
  const childGuarantees = sumOf(below.map((branch) => Math.min(branch.demand, branch.guaranteed)));
  return {
    path,
    used,
    pending,
    below,
    weight: settings.fairShareWeight ?? 1,
    demand: Math.min(demand, settings.max?.max[resource] ?? Number.POSITIVE_INFINITY),
    guaranteed: sumFlavors(settings.guaranteed?.max)[resource] ?? childGuarantees,
  };
}
