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

/** A queue and its descendants. */
export interface QueueRecord {
  /** The full path. */
  readonly queuename: string;
  readonly partition: string;
  readonly status: QueueState;
  readonly pendingResource?: Resources;
  /** Its own maximum; for root, the cluster's capacity. */
  readonly maxResource?: Resources;
  readonly guaranteedResource?: Resources;
  readonly allocatedResource?: Resources;
  readonly preemptingResource?: Resources;
  /** The smallest headroom from this queue up to root. */
  readonly headroom?: Resources;
  readonly isLeaf?: boolean;
  /** True for a configured queue, absent for a dynamic one. */
  readonly isManaged?: boolean;
  readonly properties?: Readonly<Record<string, string>>;
  readonly parent?: string;
  /** The template for dynamic leaves. */
  readonly template?: QueueTemplateRecord;
  /** By name. */
  readonly children?: readonly QueueRecord[];
  readonly childNames?: readonly string[];
  /** The allocated percentage of `maxResource`, by resource type. */
  readonly absUsedCapacity?: Resources;
  readonly maxRunningApps?: number;
  readonly runningApps?: number;
  /** The priority used to order it among siblings. Absent if 0 or nothing is pending. */
  readonly currentPriority?: number;
  /** Applications that have allocations but are not Running yet. */
  readonly allocatingAcceptedApps?: readonly string[];
  readonly sortingPolicy: string;
  readonly prioritySorting?: boolean;
  readonly preemptionEnabled?: boolean;
  readonly isPreemptionFence?: boolean;
  /** Such as `30000ms`. */
  readonly preemptionDelay?: string;
  readonly quotaPreemptionDelay?: string;
  readonly isPriorityFence?: boolean;
  readonly priorityOffset?: number;
}

/** The initial settings of dynamic leaves. */
export interface QueueTemplateRecord {
  readonly maxApplications?: number;
  readonly properties?: Readonly<Record<string, string>>;
  readonly maxResource?: Resources;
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

/** A queue's own maximum; for root, the cluster's capacity. */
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
