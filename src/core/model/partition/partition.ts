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

/** The name of the default partition. */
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
  readonly policy: "fair" | "binpacking";
  /** A type that is not named has no weight. Source: Q-210. */
  readonly weights: Readonly<Record<ResourceType, number>>;
}

/** The kinds of preemption that a partition allows. Source: Q-36. */
export interface PreemptionSwitches {
  readonly enabled: boolean;
  readonly quotaEnabled: boolean;
}

/** An independent set of nodes, queues and applications. */
export interface Partition extends FlavorSettings {
  readonly name: string;
  /** @hidden */
  readonly state: QueueState;
  /** @hidden */
  readonly nodeSort: NodeSort;
  /** Tried in order. Never empty. @hidden */
  readonly placementRules: readonly PlacementRule[];
  /** @hidden */
  readonly preemption: PreemptionSwitches;
  /** Node attribute keys that form the topology, widest first. @hidden */
  readonly topologyLevels?: readonly string[];
  /** The capacity of all nodes, including draining ones. This is root's maximum. @hidden */
  readonly total: Resources;
  /** Invariant I-09: the number of allocations, and of placeholders among them. @hidden */
  readonly allocationCount: number;
  /** @hidden */
  readonly placeholderCount: number;
  /**
   * The last change of nodes or allocations since a search for victims failed. Source: C-154.
   * @hidden
   */
  readonly changedAt: Millis;
  /**
   * The last round in which failed searches for victims were reviewed. Absent: none yet.
   * @hidden
   */
  readonly retriedAt?: Millis;
  /** @internal When short gangs may next search for victims. Absent: at once. Source: B-09. */
  readonly deadlockSearchAt?: Millis;
  /** @internal Absent: degraded gangs may search their own surplus at once. Source: B-58. */
  readonly surplusSearch?: SurplusSearch;
  /** The oldest of `reservations` that a gang holds; null: there is none. @hidden */
  readonly gangClaim: GangClaim | null;
  /** Oldest first. Absent: none. @hidden */
  readonly reservations?: readonly Reservation[];
  readonly queues: Table<Queue>;
  readonly nodes: Table<Node>;
  readonly applications: Table<Application>;
  /** @hidden */
  readonly finished: Table<FinishedApplication>;
  /** @hidden */
  readonly rejected: Table<FinishedApplication>;
  /**
   * By user and queue, then by charged group and queue: the keys are those of `usageKey`.
   * @hidden
   */
  readonly users: Table<Usage>;
  /** @hidden */
  readonly groups: Table<Usage>;
  /** @hidden */
  readonly timers: Table<Timer>;
  /** Recent run times by user, for predictions. Absent: none. @hidden */
  readonly runTimes?: Table<RunHistory>;
}

/** When degraded gangs next search their own surplus members for victims. */
export interface SurplusSearch {
  readonly dueAt: Millis;
  /** A change to the cluster brings `dueAt` forward to this time. */
  readonly pausedUntil: Millis;
  /** The ids of the gangs that search at once, because their own members have changed. */
  readonly changed: readonly string[];
}
