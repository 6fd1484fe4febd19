import type { AskedMember, Conditions } from "../core/contract/host.js";
import type { Pod } from "./book.js";
import type { ConditionsHost } from "./join-hosts.js";
import { refuseLabels } from "./node-rules.js";
import { constraintTagIn, readPod } from "./tags.js";
import { labelsBy } from "./topology-counts.js";

/** The tags of an ask. */
export type Tags = AskedMember["tags"];

/**
 * A fast equivalent of `constraintsHost()` for asks that only require node labels, such as Slurm
 * partitions. It tracks no placed pods, and checks each node once, so labels must not change.
 *
 * @param tagSets  the tags of all asks that will be submitted
 * @returns undefined if an ask has any other constraint
 */
export function nodeLabelsHost(tagSets: Iterable<Tags>): ConditionsHost | undefined {
  const byText = new Map<string | undefined, Conditions>();
  for (const tags of tagSets) {
    const text = constraintTagIn(tags);
    if (text === undefined || byText.has(text)) continue;
    const conditions = labelConditionsOf(readPod(text));
    if (conditions === undefined) return undefined;
    byText.set(text, conditions);
  }
  return { conditionsOf: ({ tags }) => byText.get(constraintTagIn(tags)) ?? null };
}

function labelConditionsOf({ constraints, hostPorts }: Pod): Conditions | undefined {
  if (constraints == null || hostPorts != null) return undefined;
  const { nodeSelector, affinity, topologySpreadConstraints: spread } = constraints;
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity ?? {};
  const preferred = nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution;
  const hasOthers = (spread ?? podAffinity ?? podAntiAffinity ?? preferred) != null;
  if (hasOthers || (nodeSelector ?? nodeAffinity) == null) return undefined;
  const reasons = new Map<string, string | null>();
  const key = JSON.stringify(constraints);
  return {
    key,
    cacheKey: key,
    ignoresMembers: true,
    refuse: ({ id, attributes }) => {
      const reason = reasons.getOrInsertComputed(
        id,
        () => refuseLabels(constraints, { id, labels: labelsBy(id, attributes) }) ?? null,
      );
      return reason ?? undefined;
    },
  };
}
