// Warnings about queue settings that are valid, but that the profile or the nodes leave without
// effect.

import type { QueueConfig, SchedulerConfig } from "./config.js";
import type { Choices } from "./profile/profile.js";
import { batchSettingsOf } from "./queue/properties.js";
import type { QueueSettings } from "./queue/queue.js";
import { areSynonyms, type ResourceType } from "./resources/resources.js";

/** Whether a warning concerns the administrator of the queues, and not the author of the shim. */
export function isAboutQueues(message: string): boolean {
  return message.startsWith("queues: ");
}

/** One warning for each rule of preemption that is configured, but that single asks cannot use. */
export function warnOfBatchRules({ partitions }: SchedulerConfig, choices: Choices): string[] {
  if (choices.gangPreemption) return [];
  const names = new Set<string>();
  const visit = ({ properties, template, queues = [] }: QueueConfig): void => {
    for (const each of [properties, template?.properties]) {
      const settings = batchSettingsOf(each ?? {});
      if (settings.preemptsWithinQueue) names.add("preemption.withinqueue");
      if (settings.consolidation) names.add("preemption.consolidation");
      if (settings.reclaimsFairShare) names.add("fairshare.reclaim");
    }
    for (const child of queues) visit(child);
  };
  for (const { root } of partitions) visit(root);
  const remedy = "for other jobs, use the profile batch, which has gangPreemption";
  return [...names].map((name) => `queues: ${name} lets only declared gangs preempt; ${remedy}`);
}

/** Warns of quotas on a type that the nodes offer only under another name. */
export function* warnOfMisnamedQuotas(
  { max, guaranteed, template, limits }: QueueSettings,
  offered: readonly ResourceType[],
): Generator<string> {
  const quotas = [max?.max, guaranteed?.max, template?.max, template?.guaranteed];
  for (const quota of [...quotas, ...limits.map((limit) => limit.maxResources)]) {
    const types = Object.keys(quota ?? {}).map((type) => type.replace(/@.*/, ""));
    for (const type of types.filter((each) => !offered.includes(each))) {
      const meant = offered.find((each) => areSynonyms(each, type) && !types.includes(each));
      if (meant === undefined) continue;
      const problem = `a quota on "${type}" does not apply to the "${meant}" of the nodes`;
      yield `queues: ${problem}; write "${meant}" in the queues`;
    }
  }
}
