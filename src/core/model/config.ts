import type { FlavorSettings } from "./partition/flavor.js";
import type { NodeSort, PreemptionSwitches } from "./partition/partition.js";
import type { PlacementRule } from "./partition/placement-rule.js";
import type { Limit } from "./queue/limit.js";
import type { ApplicationSortPolicy, PriorityPolicy } from "./queue/queue.js";
import type { QueueTemplate } from "./queue/template.js";
import type { Resources } from "./resources/resources.js";

/** A scheduler's partitions and their queue trees. */
export interface SchedulerConfig {
  readonly partitions: readonly PartitionConfig[];
}

/** One partition as configured. Names are unique. */
export interface PartitionConfig extends FlavorSettings {
  readonly name: string;
  /** Absent: `fair` with weight 1 for vcore and memory; in `batch`, packs accelerators. */
  readonly nodeSort?: NodeSort;
  /** Absent or empty: one `provided` rule that makes no queues. */
  readonly placementRules?: readonly PlacementRule[];
  /** Absent: normal preemption is on, quota preemption off. */
  readonly preemption?: PreemptionSwitches;
  /** Node attribute keys that form the topology, widest first. */
  readonly topologyLevels?: readonly string[];
  /** The top queue, named `root`; it is a parent and has no resources of its own. */
  readonly root: QueueConfig;
}

/** One queue as configured, with every inherited property already filled in. */
export interface QueueConfig {
  /** Case-insensitive, without dots. */
  readonly name: string;
  /** Makes a queue without children a parent. */
  readonly parent?: boolean;
  readonly queues?: readonly QueueConfig[];
  /** The quota. An absent type is unlimited, and 0 forbids that type. */
  readonly max?: Resources;
  readonly guaranteed?: Resources;
  /** The maximum number of running applications in the subtree; absent or 0: unlimited. */
  readonly maxApplications?: number;
  /** Absent: `fifo`. */
  readonly applicationSortPolicy?: ApplicationSortPolicy;
  /** Absent: priorities come first. */
  readonly prioritySort?: boolean;
  readonly priorityPolicy?: PriorityPolicy;
  readonly priorityOffset?: number;
  /** All properties, inherited ones included, by name. The four above are read from them. */
  readonly properties?: Readonly<Record<string, string>>;
  /**
   * The submit ACL for the subtree: `*`, or `user,user group,group`. It adds to `adminAcl` and the
   * ancestors' ACLs. Source: Q-127, Q-130.
   */
  readonly submitAcl?: string;
  /** The admin ACL for the subtree, written like `submitAcl`. */
  readonly adminAcl?: string;
  /** The settings of dynamic leaves below it. Default: the nearest ancestor's template. */
  readonly template?: QueueTemplate;
  readonly limits?: readonly Limit[];
}
