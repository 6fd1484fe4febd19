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
  readonly name: string;
  readonly state: QueueState;
  readonly capacity: CapacityRecord;
  readonly nodeSortingPolicy: {
    readonly type: NodeSort["policy"];
    readonly resourceWeights: NodeSort["weights"];
  };
  readonly preemptionEnabled?: boolean;
  readonly quotaPreemptionEnabled?: boolean;
  readonly totalNodes?: number;
  /** Counts by state, including retained finished applications, and the `total`. */
  readonly applications: Readonly<Record<string, number>>;
  /** Includes placeholders. */
  readonly totalContainers?: number;
}

/** The total and allocated capacity of all nodes. */
export interface CapacityRecord {
  readonly capacity?: Resources;
  readonly usedCapacity?: Resources;
  /** In percent. */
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
