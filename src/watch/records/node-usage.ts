import type { Node, NodeID } from "../../core/model/node/node.js";
import { findPartition } from "../../core/model/partition/partition.js";
import { amountOf, type ResourceType, typesOf } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { omitEmpty } from "./omit-empty.js";

/** Node utilization for one resource type. */
export interface NodeUsageRecord {
  /** The resource type, such as `vcore`. */
  readonly type: ResourceType;
  /** Ten buckets: up to 10 %, up to 20 %, and so on. */
  readonly utilization: readonly NodeUsageBucket[];
}

/** The nodes in one utilization range. */
export interface NodeUsageBucket {
  /** The range, from `0-10%` to `90-100%`. It includes its upper end. */
  readonly bucketName: string;
  /** The number of nodes in the range; absent if there are none. */
  readonly numOfNodes?: number;
  /** The ids of those nodes, ascending. */
  readonly nodeNames?: readonly NodeID[];
}

/** Lists node utilization by resource type, sorted by name. */
export function listNodeUsage(
  state: SchedulerState,
  partitionName?: string,
): readonly NodeUsageRecord[] {
  const partition = findPartition(state, partitionName);
  if (partition === undefined) return [];
  return typesOf(partition.total).map((type) => ({
    type,
    utilization: usageOf(partition.nodes.rows(), type).map((nodes, tenth) => {
      const nodeNames = [...nodes].sort();
      const bucketName = `${10 * tenth}-${10 * tenth + 10}%`;
      return { bucketName, ...omitEmpty({ numOfNodes: nodes.length, nodeNames }) };
    }),
  }));
}

/**
 * Sorts nodes into ten utilization buckets. Skips nodes without the resource and ignores foreign
 * allocations.
 */
export function usageOf(nodes: Iterable<Node>, type: ResourceType): readonly NodeID[][] {
  const tenths = Array.from({ length: 10 }, (): NodeID[] => []);
  for (const { id, total, allocated } of nodes) {
    const capacity = amountOf(total, type);
    if (capacity > 0) tenths[tenthOf(amountOf(allocated, type), capacity)]?.push(id);
  }
  return tenths;
}

/** Returns a node's bucket, from 0 to 9. An overcommitted node counts as fully used. */
function tenthOf(allocated: number, capacity: number): number {
  return Math.min(Math.max(Math.ceil((10 * allocated) / capacity) - 1, 0), 9);
}
