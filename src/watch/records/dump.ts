import type { PlacementRule } from "../../core/model/partition/placement-rule.js";
import type { SchedulerState } from "../../core/model/state.js";
import { type ConfigInForce, configInForce } from "../../query/config-in-force.js";
import {
  type ApplicationRecord,
  type Beside,
  listApplications,
  listEndedApplications,
} from "./application.js";
import { listNodes, type NodeRecord } from "./node.js";
import { nanosOf } from "./omit-empty.js";
import { listPartitions, type PartitionRecord } from "./partition.js";
import { type QueueRecord, queueTree } from "./queue.js";

/** All records of a state, for inspection. Use `snapshot` to persist a state. */
export interface StateDump {
  readonly timestamp: number;
  readonly partitions: readonly PartitionRecord[];
  readonly applications: readonly ApplicationRecord[];
  readonly nodes: readonly NodesOfPartition[];
  readonly queues: readonly QueueRecord[];
  readonly config: ConfigInForce;
  readonly placementRules: readonly RulesOfPartition[];
}

/** The nodes of one partition. */
export interface NodesOfPartition {
  readonly partition: string;
  readonly nodes: readonly NodeRecord[];
}

/** The placement rules of one partition, in order. */
export interface RulesOfPartition {
  readonly partition: string;
  readonly rules: readonly PlacementRule[];
}

/** All records of a state. */
export function dumpState(state: SchedulerState, context: Beside = {}): StateDump {
  const names = state.partitions.map(({ name }) => name);
  return {
    timestamp: nanosOf(state.now),
    partitions: listPartitions(state),
    applications: names.flatMap((partitionName) => [
      ...listApplications(state, { partitionName }, context),
      ...listEndedApplications(state, partitionName, context.history),
    ]),
    nodes: names.map((partition) => ({ partition, nodes: listNodes(state, partition) })),
    queues: names.flatMap((name) => queueTree(state, name) ?? []),
    config: configInForce(state),
    placementRules: state.partitions.map(({ name, placementRules }) => {
      return { partition: name, rules: placementRules };
    }),
  };
}
