import { optional } from "../base/optional.js";
import { emptyTable, tableOf } from "../base/table.js";
import type { ConfiguredPartition } from "./configured.js";
import { keepFlavors } from "./partition/flavor.js";
import type { Partition } from "./partition/partition.js";
import type { Queue, QueueSettings } from "./queue/queue.js";
import { noResources } from "./resources/resources.js";

/** An empty partition. */
export function newPartition(configured: ConfiguredPartition): Partition {
  const { name, nodeSort, placementRules, preemption, queues } = configured;
  return Object.freeze<Partition>({
    name,
    state: "Active",
    nodeSort,
    placementRules,
    preemption,
    ...optional("topologyLevels", configured.topologyLevels),
    ...keepFlavors(configured),
    total: noResources,
    allocationCount: 0,
    placeholderCount: 0,
    changedAt: 0,
    gangClaim: null,
    queues: tableOf(queues.map((settings) => [settings.path, newQueueRow(settings)] as const)),
    nodes: emptyTable(),
    applications: emptyTable(),
    finished: emptyTable(),
    rejected: emptyTable(),
    users: emptyTable(),
    groups: emptyTable(),
    timers: emptyTable(),
  });
}

/** An empty queue. */
export function newQueueRow(settings: QueueSettings): Queue {
  return Object.freeze<Queue>({
    path: settings.path,
    settings,
    state: "Active",
    allocated: noResources,
    pending: noResources,
    preempting: noResources,
    evictions: null,
    running: 0,
  });
}
