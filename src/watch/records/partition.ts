import type { NodeSort, Partition } from "../../core/model/partition/partition.js";
import type { QueueState } from "../../core/model/queue/queue-state.js";
import { rootPath } from "../../core/model/queue/tree.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { chargedPartition } from "../../query/charged-partition.js";
import { usedPercent } from "../../query/sparse/percent.js";
import { countStates } from "./count-states.js";
import { omitEmpty } from "./omit-empty.js";

/** A summary of a partition. */
export interface PartitionRecord {
  /** The partition's name, such as `default`. */
  readonly name: string;
  /** Whether the partition is active, draining or stopped. */
  readonly state: QueueState;
  /** The total and the allocated resources of its nodes. */
  readonly capacity: CapacityRecord;
  /** The configured order in which nodes are tried, and the weight of each resource in it. */
  readonly nodeSortingPolicy: {
    readonly type: NodeSort["policy"];
    readonly resourceWeights: NodeSort["weights"];
  };
  /** Whether asks may preempt in this partition. */
  readonly preemptionEnabled?: boolean;
  /** Whether work is preempted in a queue that exceeds a lowered maximum. */
  readonly quotaPreemptionEnabled?: boolean;
  /** The number of nodes, draining ones included. */
  readonly totalNodes?: number;
  /** The number of applications in each state, retained ended ones included, and their `total`. */
  readonly applications: Readonly<Record<string, number>>;
  /** The number of allocations, placeholders included. */
  readonly totalContainers?: number;
}

/** The total and allocated capacity of all nodes. */
export interface CapacityRecord {
  /** The sum of the resources of all nodes. */
  readonly capacity?: Resources;
  /** The sum of all allocations. */
  readonly usedCapacity?: Resources;
  /** The allocated percentage of the capacity, by resource type. */
  readonly utilization?: Resources;
}

/** The partitions, by name. */
export function listPartitions({ partitions }: SchedulerState): readonly PartitionRecord[] {
  return partitions.map(chargedPartition).map(partitionRecord);
}

function partitionRecord(partition: Partition): PartitionRecord {
  const { name, state, total, nodeSort, preemption, nodes, queues } = partition;
  const usedCapacity = queues.get(rootPath)?.allocated ?? null;
  return {
    name,
    state,
    capacity: omitEmpty({
      capacity: total,
      usedCapacity,
      utilization: usedPercent(total, usedCapacity),
    }),
    nodeSortingPolicy: { type: nodeSort.policy, resourceWeights: nodeSort.weights },
    applications: countApplications(partition),
    ...omitEmpty({
      preemptionEnabled: preemption.enabled,
      quotaPreemptionEnabled: preemption.quotaEnabled,
      totalNodes: nodes.size,
      totalContainers: partition.allocationCount,
    }),
  };
}

function countApplications(partition: Partition): Readonly<Record<string, number>> {
  const { applications, finished, rejected } = partition;
  const all = [...applications.rows(), ...finished.rows(), ...rejected.rows()];
  return { ...countStates(all), total: all.length };
}
