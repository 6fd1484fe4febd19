import { findLevelsError } from "../../core/model/config-fault.js";
import type { Flavor } from "../../core/model/partition/flavor.js";
import { atMost } from "../at-most.js";
import type { NodeSortDraft, PartitionDraft, PreemptionDraft } from "./draft.js";
import type { Report } from "./issue.js";
import { keys } from "./keys.js";
import { anyFieldsOf, fieldsOf, isGiven, itemsOf, type Located } from "./located.js";
import { booleanOf, doubleOf, placedTextOf, textOf, textsOf } from "./scalars.js";
import { limitsOf } from "./shape-limits.js";
import { queuesOf } from "./shape-queues.js";
import { rulesOf } from "./shape-rules.js";

/** Reads the partitions. A value of the wrong type is reported and ignored. */
export function partitionsOf(file: Located, report: Report): PartitionDraft[] {
  const fields = fieldsOf(file, keys.file, report);
  // Only the type of `checksum` is checked. Its value is ignored.
  textOf(fields.get("checksum"), report);
  const partitions = fields.get("partitions");
  return itemsOf(partitions, report).map((partition) => partitionOf(partition, report));
}

function partitionOf(located: Located, report: Report): PartitionDraft {
  const fields = fieldsOf(located, keys.partition, report);
  const nodeSort = fields.get("nodesortpolicy");
  const preemption = fields.get("preemption");
  const resolver = fields.get("usergroupresolver");
  const [flavors, flavorResources] = [fields.get("flavors"), fields.get("flavorresources")];
  const resolved = resolver && fieldsOf(resolver, keys.resolver, report);
  return {
    place: located.place,
    name: textOf(fields.get("name"), report, atMost.id),
    queues: queuesOf(fields.get("queues"), report),
    nodeSort: isGiven(nodeSort) ? nodeSortOf(nodeSort, report) : undefined,
    placementRules: rulesOf(fields.get("placementrules"), report),
    limits: limitsOf(fields.get("limits"), report),
    preemption: isGiven(preemption) ? preemptionOf(preemption, report) : undefined,
    topologyLevels: topologyLevelsOf(fields.get("topologylevels"), report),
    flavors: {
      place: (flavors ?? flavorResources ?? located).place,
      flavorResources: textsOf(flavorResources, report).map(({ text }) => text),
      flavors: itemsOf(flavors, report).map((it) => flavorOf(it, report)),
    },
    resolver: placedTextOf(resolved?.get("type"), located.place, report),
  };
}

function topologyLevelsOf(located: Located | undefined, report: Report): readonly string[] {
  const levels = textsOf(located, report).map(({ text }) => text);
  const error = findLevelsError(levels);
  if (located !== undefined && error !== undefined) report("CFG_YAML", located.place, error);
  return Object.freeze(levels);
}

function flavorOf(located: Located, report: Report): Flavor {
  const fields = fieldsOf(located, keys.flavor, report);
  const given = fields.get("nodelabels");
  const labels = isGiven(given) ? [...anyFieldsOf(given, report)] : [];
  return {
    name: textOf(fields.get("name"), report, atMost.id),
    nodeLabels: Object.fromEntries(labels.map(([key, value]) => [key, textOf(value, report)])),
  };
}

function nodeSortOf(located: Located, report: Report): NodeSortDraft {
  const fields = fieldsOf(located, keys.nodeSort, report);
  const weights = fields.get("resourceweights");
  const weighted = isGiven(weights) ? [...anyFieldsOf(weights, report)] : [];
  return {
    place: located.place,
    policy: textOf(fields.get("type"), report),
    weights: weighted.map(([type, weight]) => {
      return { type, weight: doubleOf(weight, report), place: weight.place };
    }),
  };
}

function preemptionOf(located: Located, report: Report): PreemptionDraft {
  const fields = fieldsOf(located, keys.preemption, report);
  return {
    enabled: booleanOf(fields.get("enabled"), report) ?? true,
    quotaEnabled: booleanOf(fields.get("quotapreemptionenabled"), report) ?? false,
  };
}
