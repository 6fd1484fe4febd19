import type { Table } from "../base/table.js";
import type { FinishedApplication } from "../model/application/application.js";
import type { NodeSort, PreemptionSwitches } from "../model/partition/partition.js";
import type { PlacementRule } from "../model/partition/placement-rule.js";
import type { RunHistory } from "../model/partition/run-times.js";
import type { DerivedOptions } from "../model/profile/derived-options.js";
import type { Choices, Profile } from "../model/profile/profile.js";
import type { Timer } from "../model/timer/timer.js";
import type { DueTimers } from "./due-timers.js";
import type { ApplicationEntry, NodeEntry, QueueEntry, UsageEntry } from "./entries.js";
import type { Flavors } from "./flavors.js";
import type { NamedTypes } from "./named-types.js";

/** The configuration of a partition, as the index holds it. */
export interface PartitionSettings {
  readonly name: string;
  readonly nodeSort: NodeSort;
  readonly topologyLevels: readonly string[] | undefined;
  readonly flavors: Flavors;
  readonly placementRules: readonly PlacementRule[];
  readonly preemption: PreemptionSwitches;
  readonly profile: Profile;
  readonly choices: Choices;
  readonly options: DerivedOptions;
}

/** What counts against the profile's caps on queues and resource types. */
export interface PartitionCapUsage {
  dynamicQueues: number;
  /** The resource types in node weights and configured quotas. */
  readonly configuredTypes: NamedTypes;
  /** The resource types in gangs, members and dynamic queues' quotas. */
  readonly requestedTypes: NamedTypes;
}

/** The records of applications that have ended. */
export interface PartitionHistory {
  finished: Table<FinishedApplication>;
  rejected: Table<FinishedApplication>;
  runTimes: Table<RunHistory>;
}

/** The timers, by key and in firing order. */
export interface PartitionTimers {
  readonly timers: Map<string, Timer>;
  readonly due: DueTimers;
}

/** The entries of a partition whose rows the next commit rebuilds. */
export interface DirtyEntries {
  readonly queues: QueueEntry[];
  /** The keys of timers that were armed or disarmed. */
  readonly timers: Set<string>;
  readonly nodes: NodeEntry[];
  readonly applications: ApplicationEntry[];
  readonly users: UsageEntry[];
  readonly groups: UsageEntry[];
}
