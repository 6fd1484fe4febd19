import type { FlavorSettings } from "./partition/flavor.js";
import type { NodeSort, PreemptionSwitches } from "./partition/partition.js";
import type { PlacementRule } from "./partition/placement-rule.js";
import type { Limit } from "./queue/limit.js";
import type { ApplicationSortPolicy, PriorityPolicy } from "./queue/queue.js";
import type { QueueTemplate } from "./queue/template.js";
import type { Resources } from "./resources/resources.js";

/** A scheduler's partitions and their queue trees. */
export interface SchedulerConfig {
  /** Most clusters have one partition, named `default`. */
  readonly partitions: readonly PartitionConfig[];
}

/** One partition as configured. Names are unique. */
export interface PartitionConfig extends FlavorSettings {
  /** The name by which requests address the partition. Empty: `default`. */
  readonly name: string;
  /**
   * How nodes are ordered for an ask. Default: `fair`, with weight 1 for vcore and memory; in the
   * profile `batch`, `binpacking` by accelerators first.
   */
  readonly nodeSort?: NodeSort;
  /**
   * The rules that choose an application's queue, tried in order. Absent or empty: one `provided`
   * rule, which takes the requested queue and creates none.
   */
  readonly placementRules?: readonly PlacementRule[];
  /** Which kinds of preemption are on. Default: normal preemption, but not quota preemption. */
  readonly preemption?: PreemptionSwitches;
  /** The node attribute keys that form the topology, widest first. Default: none. */
  readonly topologyLevels?: readonly string[];
  /** The top queue, named `root`; it is a parent and has no resources of its own. */
  readonly root: QueueConfig;
}

/** One queue as configured, with every inherited property already filled in. */
export interface QueueConfig {
  /** The last part of the queue's path. It is case-insensitive, and has no dots. */
  readonly name: string;
  /** Makes a queue without children a parent, below which queues can be created. Default: false. */
  readonly parent?: boolean;
  /** The child queues. Default: none. */
  readonly queues?: readonly QueueConfig[];
  /** The quota of the subtree. An absent type is unlimited, and 0 forbids it. Default: no quota. */
  readonly max?: Resources;
  /** The guarantee of the subtree, which it may reclaim by preemption. Default: none. */
  readonly guaranteed?: Resources;
  /** The maximum number of running applications in the subtree; absent or 0: unlimited. */
  readonly maxApplications?: number;
  /** How a leaf orders its applications. Default: `fifo`. */
  readonly applicationSortPolicy?: ApplicationSortPolicy;
  /** Whether priority decides first in the order of its children or applications. Default: true. */
  readonly prioritySort?: boolean;
  /** With `fence`, the priorities of its asks count only inside the queue. Default: `default`. */
  readonly priorityPolicy?: PriorityPolicy;
  /** Added to the queue's priority when it is compared with its siblings. Default: 0. */
  readonly priorityOffset?: number;
  /**
   * All properties by name, including inherited ones. `decodeConfig` fills `applicationSortPolicy`,
   * `prioritySort`, `priorityPolicy` and `priorityOffset` from them; a hand-written object must set
   * those four fields itself. Default: none.
   */
  readonly properties?: Readonly<Record<string, string>>;
  /**
   * Which users may submit to the subtree: `*`, or `user,user group,group`. It adds to `adminAcl`
   * and to the ancestors' ACLs. Default: no user.
   */
  readonly submitAcl?: string;
  /**
   * The administrators of the subtree, written like `submitAcl`. They may submit. Default: none.
   */
  readonly adminAcl?: string;
  /** The settings of dynamic leaves below it. Default: the nearest ancestor's template. */
  readonly template?: QueueTemplate;
  /** The quotas of single users and groups in the subtree. Default: none. */
  readonly limits?: readonly Limit[];
}
