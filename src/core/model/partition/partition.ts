import type { Table } from "../../base/table.js";
import type { Millis } from "../../base/time.js";
import type { Application, FinishedApplication } from "../application/application.js";
import type { Node } from "../node/node.js";
import type { Queue } from "../queue/queue.js";
import type { QueueState } from "../queue/queue-state.js";
import type { Usage } from "../queue/usage.js";
import type { Resources, ResourceType } from "../resources/resources.js";
import type { Timer } from "../timer/timer.js";
import type { FlavorSettings } from "./flavor.js";
import type { GangClaim } from "./gang-claim.js";
import type { PlacementRule } from "./placement-rule.js";
import type { Reservation } from "./reservation.js";
import type { RunHistory } from "./run-times.js";

/** The partition of a request that names none. */
export const defaultPartition = "default";

/** The partition of that name; an empty or missing name is the default one. */
export function findPartition<One extends { readonly name: string }>(
  { partitions }: { readonly partitions: readonly One[] },
  name: string | undefined,
): One | undefined {
  const wanted = name || defaultPartition;
  // This runs for every request, and `find` is slow on a frozen list.
  for (let i = 0; i < partitions.length; i++) {
    const partition = partitions[i];
    if (partition?.name === wanted) return partition;
  }
  return undefined;
}

/** How nodes are ordered for an ask. */
export interface NodeSort {
  /** `fair` tries the emptiest node first, and `binpacking` the fullest. */
  readonly policy: "fair" | "binpacking";
  /** How much each resource type counts in how full a node is. An absent type does not count. */
  readonly weights: Readonly<Record<ResourceType, number>>;
}

/** The kinds of preemption that a partition allows. */
export interface PreemptionSwitches {
  /** Whether waiting jobs may preempt running work. True if `preemption` is not configured. */
  readonly enabled: boolean;
  /**
   * Whether a queue that stays above its maximum for its `quota.preemption.delay` loses work.
   * Default: false.
   */
  readonly quotaEnabled: boolean;
}

/** An independent set of nodes, queues and applications. */
export interface Partition extends FlavorSettings {
  /** The name by which requests address the partition; usually `default`. */
  readonly name: string;
  /** Only an Active partition takes new nodes and applications. @hidden */
  readonly state: QueueState;
  /** How nodes are ordered for an ask. @hidden */
  readonly nodeSort: NodeSort;
  /** The rules that choose an application's queue, tried in order. Never empty. @hidden */
  readonly placementRules: readonly PlacementRule[];
  /** Which kinds of preemption are on. @hidden */
  readonly preemption: PreemptionSwitches;
  /** Node attribute keys that form the topology, widest first. @hidden */
  readonly topologyLevels?: readonly string[];
  /** The capacity of all nodes, including draining ones. This is root's maximum. @hidden */
  readonly total: Resources;
  /** The number of allocations, including placeholders. @hidden */
  readonly allocationCount: number;
  /** The number of allocations that are placeholders. @hidden */
  readonly placeholderCount: number;
  /** The last change of nodes or allocations since a search for victims failed. @hidden */
  readonly changedAt: Millis;
  /**
   * The last round in which failed searches for victims were reviewed. Absent: none yet.
   * @hidden
   */
  readonly retriedAt?: Millis;
  /**
   * @internal When gangs that are short of members may next search for victims in other such gangs.
   * Absent: at once.
   */
  readonly deadlockSearchAt?: Millis;
  /** @internal Absent: degraded gangs may search their own surplus at once. */
  readonly surplusSearch?: SurplusSearch;
  /** The oldest of `reservations` that a gang holds; null: there is none. @hidden */
  readonly gangClaim: GangClaim | null;
  /** The capacity that is reserved for waiting jobs, oldest first. Absent: none. @hidden */
  readonly reservations?: readonly Reservation[];
  /** All queues, by their full paths. */
  readonly queues: Table<Queue>;
  /** The registered nodes, by id. */
  readonly nodes: Table<Node>;
  /** The applications that have not ended, by id. */
  readonly applications: Table<Application>;
  /** The records of applications that have ended, until they expire. @hidden */
  readonly finished: Table<FinishedApplication>;
  /** The records of rejected applications, until they expire. @hidden */
  readonly rejected: Table<FinishedApplication>;
  /** The usage of each user in each queue, by `usageKey`. @hidden */
  readonly users: Table<Usage>;
  /** The usage of each charged group in each queue, by `usageKey`. @hidden */
  readonly groups: Table<Usage>;
  /** The timers that have not fired yet, by `timerKey`. @hidden */
  readonly timers: Table<Timer>;
  /** Recent run times by user, for predictions. Absent: none. @hidden */
  readonly runTimes?: Table<RunHistory>;
}

/** When degraded gangs next search their own surplus members for victims. */
export interface SurplusSearch {
  /** When the next search is due, in ms. */
  readonly dueAt: Millis;
  /** A change to the cluster brings `dueAt` forward to this time. */
  readonly pausedUntil: Millis;
  /** The ids of the gangs that search at once, because their own members have changed. */
  readonly changed: readonly string[];
}
