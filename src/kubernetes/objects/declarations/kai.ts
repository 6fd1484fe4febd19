import * as z from "zod";
import { findText, type Texts } from "../parsing/object-meta.js";
import { parseObject } from "../parsing/parse-object.js";
import { quote } from "../parsing/quote.js";
import { maxGroupDepth, maxTaskGroups, type TopologyRequest } from "./gang.js";
import { memberCount, parseSpec, type SpecReader } from "./pod-group-spec.js";
import type { ListedSubgroup } from "./subgroups.js";

const topologyConstraint = z
  .object({
    topology: z.string(),
    requiredTopologyLevel: z.string(),
    preferredTopologyLevel: z.string(),
  })
  .partial();

const subGroup = z.object({
  name: z.string(),
  minMember: memberCount.default(0),
  minSubGroup: memberCount.optional(),
  parent: z.string().optional(),
  topologyConstraint: topologyConstraint.optional(),
});

const schema = z
  .object({
    minMember: memberCount,
    minSubGroup: memberCount,
    queue: z.string(),
    priorityClassName: z.string(),
    subGroups: z.array(subGroup).max(maxTaskGroups),
    topologyConstraint,
  })
  .partial();

/** Reads a PodGroup of scheduling.run.ai. Pods belong to the leaves of its tree of subgroups. */
export const readKaiSpec: SpecReader = (given, refuse, warn) => {
  const spec = parseSpec(schema, given, warn);
  const { subGroups = [], minMember = 0, minSubGroup: minSubgroups } = spec;
  const listed = subGroups.map((each) => ({
    name: each.name,
    parent: each.parent || undefined,
    minMember: each.minMember,
    minSubgroups: each.minSubGroup,
    topology: topologyOf(each.topologyConstraint),
  }));
  const fault = findTreeFault(listed);
  if (fault !== undefined) refuse(`The PodGroup has invalid spec.subGroups: ${fault}.`);
  if (minSubgroups && listed.length === 0)
    warn("spec.minSubGroup is ignored: there are no subGroups.");
  return {
    minMember,
    subgroups: listed.length === 0 ? undefined : { listed, minSubgroups, policies: [], minMember },
    topology: topologyOf(spec.topologyConstraint),
    queue: spec.queue,
    priorityClassName: spec.priorityClassName,
  };
};

function findTreeFault(listed: readonly ListedSubgroup[]): string | undefined {
  const byName = new Map(listed.map((each) => [each.name, each]));
  for (const each of listed) {
    if (each.name === "" || byName.get(each.name) !== each)
      return `the name ${quote(each.name)} is empty or not unique`;
    let depth = 1;
    for (let { parent } = each; parent !== undefined; parent = byName.get(parent)?.parent) {
      if (!byName.has(parent)) return `the parent ${quote(parent)} does not exist`;
      if (++depth > maxGroupDepth)
        return `${quote(each.name)} is in a cycle or more than ${maxGroupDepth} levels deep`;
    }
  }
  return undefined;
}

/** Reads KAI's topology annotations. */
export function readKaiTopology(annotations: Texts | undefined): TopologyRequest | undefined {
  return topologyOf({
    topology: findText(annotations, "kai.scheduler/topology") ?? "",
    requiredTopologyLevel: findText(annotations, "kai.scheduler/topology-required-placement") ?? "",
    preferredTopologyLevel:
      findText(annotations, "kai.scheduler/topology-preferred-placement") ?? "",
  });
}

const hierarchySchema = z.object({
  spec: z.object({ levels: z.array(z.object({ nodeLabel: z.string() })) }),
});

/** The node label keys that a KAI Topology lists, widest first. */
export function readHierarchy(object: unknown): readonly string[] {
  return parseObject(hierarchySchema, object).spec.levels.map(({ nodeLabel }) => nodeLabel);
}

function topologyOf(given: z.infer<typeof topologyConstraint> = {}): TopologyRequest | undefined {
  const {
    topology: hierarchy,
    requiredTopologyLevel: required,
    preferredTopologyLevel: preferred,
  } = given;
  if (!required && !preferred) return undefined;
  return {
    ...(required && { required }),
    ...(preferred && { preferred }),
    ...(hierarchy && { hierarchy }),
  };
}
