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
  /** The time of the state, in nanoseconds. */
  readonly timestamp: number;
  /** A summary of each partition. */
  readonly partitions: readonly PartitionRecord[];
  /** For each partition, its active applications and then the ended ones that are retained. */
  readonly applications: readonly ApplicationRecord[];
  /** The nodes of each partition. */
  readonly nodes: readonly NodesOfPartition[];
  /** The root queue of each partition, with its descendants. */
  readonly queues: readonly QueueRecord[];
  /** The queue configuration that is in force. */
  readonly config: ConfigInForce;
  /** The placement rules of each partition. */
  readonly placementRules: readonly RulesOfPartition[];
}

/** The nodes of one partition. */
export interface NodesOfPartition {
  /** The name of the partition. */
  readonly partition: string;
  /** Its nodes, sorted by id. */
  readonly nodes: readonly NodeRecord[];
}

/** The placement rules of one partition, in order. */
export interface RulesOfPartition {
  /** The name of the partition. */
  readonly partition: string;
  /** The rules that choose an application's queue, in the order in which they are tried. */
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
