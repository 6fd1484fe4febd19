import { must } from "../../core/base/fail.js";
import { ascending } from "../../core/base/order.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import type { QueueState } from "../../core/model/queue/queue-state.js";
import type { QueueTemplate } from "../../core/model/queue/template.js";
import { rootPath } from "../../core/model/queue/tree.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { chargedPartition } from "../../query/charged-partition.js";
import { propertiesOf } from "../../query/config-in-force.js";
import { headroom } from "../../query/headroom.js";
import { type QueueStatus, queueStatuses } from "../../query/queue-status.js";
import { usedPercent } from "../../query/sparse/percent.js";
import { omitEmpty } from "./omit-empty.js";

/**
 * A queue and its descendants, as in YuniKorn's REST API. Fields that are empty, 0 or false are
 * omitted.
 */
export interface QueueRecord {
  /** The queue's full path, such as `root.lab`. */
  readonly queuename: string;
  /** The name of its partition. */
  readonly partition: string;
  /** Whether the queue is active, draining or stopped. */
  readonly status: QueueState;
  /** The resources that applications in or below it are waiting for. */
  readonly pendingResource?: Resources;
  /** Its own maximum; for root, the cluster's capacity. */
  readonly maxResource?: Resources;
  /** The resources that it can count on. Other queues may use them while they are idle. */
  readonly guaranteedResource?: Resources;
  /** The resources that applications in or below it have on nodes. */
  readonly allocatedResource?: Resources;
  /** The part of those resources whose tasks are preempted and have not stopped yet. */
  readonly preemptingResource?: Resources;
  /**
   * How much more it can use: the smallest unused part of a maximum, from this queue up to root.
   */
  readonly headroom?: Resources;
  /** Whether it holds applications, and no queues. */
  readonly isLeaf?: boolean;
  /** True for a configured queue, absent for a dynamic one. */
  readonly isManaged?: boolean;
  /**
   * Its settings for preemption, backoff and fair share, named as in `properties` of queues.yaml.
   */
  readonly properties?: Readonly<Record<string, string>>;
  /** The path of its parent; absent for root. */
  readonly parent?: string;
  /** The settings for dynamic leaves that are created below it. */
  readonly template?: QueueTemplateRecord;
  /** The records of its children, sorted by name. */
  readonly children?: readonly QueueRecord[];
  /** The full paths of its children, in the same order. */
  readonly childNames?: readonly string[];
  /** The allocated percentage of `maxResource`, by resource type. */
  readonly absUsedCapacity?: Resources;
  /** How many applications may run in or below it; absent if there is no limit. */
  readonly maxRunningApps?: number;
  /** How many applications run in or below it. */
  readonly runningApps?: number;
  /** The priority used to order it among siblings. Absent if 0 or nothing is pending. */
  readonly currentPriority?: number;
  /** The ids of the applications that count towards `maxRunningApps` but are not Running yet. */
  readonly allocatingAcceptedApps?: readonly string[];
  /** The order of its applications, such as `fifo` or `fair`. */
  readonly sortingPolicy: string;
  /** Whether priorities come before that order. */
  readonly prioritySorting?: boolean;
  /** Whether its tasks can be preempted. */
  readonly preemptionEnabled?: boolean;
  /** Whether its applications may preempt only work in or below this queue. */
  readonly isPreemptionFence?: boolean;
  /** How long a task waits before it preempts, such as `30000ms`. */
  readonly preemptionDelay?: string;
  /** How long it may exceed a lowered maximum before it is preempted; absent: without limit. */
  readonly quotaPreemptionDelay?: string;
  /** Whether the priorities of its applications count only within this queue. */
  readonly isPriorityFence?: boolean;
  /** What is added to its priority when it is compared with its siblings. */
  readonly priorityOffset?: number;
}

/** The initial settings of dynamic leaves. */
export interface QueueTemplateRecord {
  /** How many applications may run in each leaf; absent if there is no limit. */
  readonly maxApplications?: number;
  /** The `properties` of each leaf, as in queues.yaml. */
  readonly properties?: Readonly<Record<string, string>>;
  /** The maximum of each leaf. */
  readonly maxResource?: Resources;
  /** The guarantee of each leaf. */
  readonly guaranteedResource?: Resources;
}

/** The queues of a partition as a tree, from root; undefined where there is no such partition. */
export function queueTree(state: SchedulerState, partitionName?: string): QueueRecord | undefined {
  const row = findPartition(state, partitionName);
  if (row === undefined) return undefined;
  const partition = chargedPartition(row);
  const statuses = queueStatuses(state, partition.name);
  const childrenOf = Map.groupBy(partition.queues.rows(), ({ settings }) => settings.parent);
  const describe = (queue: Queue): QueueRecord => {
    const children = (childrenOf.get(queue.path) ?? []).sort(ascending(({ path }) => path));
    const status = must(statuses.get(queue.path), "each queue has a status");
    return queueRecord(partition, queue, status, children.map(describe));
  };
  return describe(must(partition.queues.get(rootPath), "a partition has a root"));
}

/** A queue's own maximum, or null if it has none. For root, the cluster's capacity. */
export function ownMax({ total }: Partition, { settings }: Queue): Resources | null {
  return settings.parent === null ? total : (settings.max?.max ?? null);
}

function queueRecord(
  partition: Partition,
  queue: Queue,
  status: QueueStatus,
  children: readonly QueueRecord[],
): QueueRecord {
  const { path, settings, allocated } = queue;
  const maxResource = ownMax(partition, queue);
  return {
    queuename: path,
    partition: partition.name,
    status: queue.state,
    sortingPolicy: settings.applicationSortPolicy,
    ...omitEmpty({
      pendingResource: queue.pending,
      maxResource,
      guaranteedResource: settings.guaranteed?.max,
      allocatedResource: allocated,
      preemptingResource: queue.preempting,
      headroom: headroom(partition, path),
      isLeaf: settings.kind === "leaf",
      isManaged: settings.managed,
      properties: propertiesOf(settings),
      parent: settings.parent,
      template: settings.template === null ? null : templateRecord(settings.template),
      children,
      childNames: children.map(({ queuename }) => queuename),
      absUsedCapacity: usedPercent(maxResource, allocated),
      maxRunningApps: settings.maxApplications,
      runningApps: queue.running,
      ...status,
    }),
    ...preemptionAndPriority(queue),
  };
}

function preemptionAndPriority({ settings }: Queue): Partial<QueueRecord> {
  const { preemptionPolicy, preemptionDelay, quotaPreemptionDelay } = settings;
  return omitEmpty({
    prioritySorting: settings.prioritySort,
    preemptionEnabled: preemptionPolicy !== "disabled",
    isPreemptionFence: preemptionPolicy === "fence",
    preemptionDelay: `${preemptionDelay}ms`,
    quotaPreemptionDelay: quotaPreemptionDelay === 0 ? null : `${quotaPreemptionDelay}ms`,
    isPriorityFence: settings.priorityPolicy === "fence",
    priorityOffset: settings.priorityOffset,
  });
}

function templateRecord(template: QueueTemplate): QueueTemplateRecord {
  const { maxApplications, properties, guaranteed, max } = template;
  return omitEmpty({
    maxApplications,
    properties,
    maxResource: max,
    guaranteedResource: guaranteed,
  });
}
