import type { PartitionConfig, SchedulerConfig } from "../../core/model/config.js";
import { keepFlavors } from "../../core/model/partition/flavor.js";
import { buildQueue } from "./build-queue.js";
import type { PartitionDraft } from "./draft.js";
import { partitionName, rootOf } from "./names.js";
import { nodeSortOf } from "./node-sort.js";
import { noProperties } from "./properties.js";
import { placementRuleOf } from "./rules.js";

/** Builds the frozen configuration from validated drafts. */
export function buildConfig(drafts: readonly PartitionDraft[]): SchedulerConfig {
  return Object.freeze({ partitions: Object.freeze(drafts.map(buildPartition)) });
}

/** Builds one partition from its validated draft. */
export function buildPartition(draft: PartitionDraft): PartitionConfig {
  const { nodeSort, placementRules: rules, preemption, topologyLevels } = draft;
  return Object.freeze({
    name: partitionName(draft),
    ...(nodeSort === undefined ? {} : { nodeSort: nodeSortOf(nodeSort) }),
    ...(rules.length === 0 ? {} : { placementRules: Object.freeze(rules.map(placementRuleOf)) }),
    ...(preemption === undefined ? {} : { preemption: Object.freeze({ ...preemption }) }),
    ...(topologyLevels.length === 0 ? {} : { topologyLevels }),
    ...keepFlavors(draft.flavors),
    root: buildQueue(rootOf(draft, draft.queues ?? []), noProperties),
  });
}
