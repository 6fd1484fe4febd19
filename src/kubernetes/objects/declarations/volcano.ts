import * as z from "zod";
import { labelSelector } from "../parsing/selector-schemas.js";
import { maxMembers, type TopologyRequest } from "./gang.js";
import { memberCount, parseSpec, quantities, type SpecReader } from "./pod-group-spec.js";
import type { SubgroupPolicy } from "./subgroups.js";

const networkTopology = z.object({
  mode: z.enum(["hard", "soft"]).default("hard"),
  highestTierAllowed: z.int().min(0).default(1),
  highestTierName: z.string().optional(),
});

const policySchema = z.object({
  name: z.string().optional(),
  subGroupSize: memberCount.default(1),
  minSubGroups: memberCount.default(0),
  labelSelector: labelSelector.default({}),
  matchLabelKeys: z.array(z.string()).default([]),
  networkTopology: networkTopology.optional(),
});

const schema = z
  .object({
    minMember: memberCount,
    minTaskMember: z.record(z.string(), memberCount),
    minResources: quantities,
    queue: z.string(),
    priorityClassName: z.string(),
    networkTopology,
    subGroupPolicy: z.array(policySchema),
  })
  .partial();

/** Reads a PodGroup of scheduling.volcano.sh. */
export const readVolcanoSpec: SpecReader = (given, refuse, warn) => {
  const spec = parseSpec(schema, given, warn);
  const { minTaskMember = {}, subGroupPolicy = [] } = spec;
  const policies = subGroupPolicy.map(policyOf);
  const roles = Object.entries(minTaskMember).map(([name, minMember]) => ({ name, minMember }));
  const roleTotal = roles.reduce((sum, role) => sum + role.minMember, 0);
  const minMember = spec.minMember || roleTotal;
  if (minMember > maxMembers) refuse(`${minMember} members exceed the limit of ${maxMembers}.`);
  if (roleTotal > minMember) warn("spec.minTaskMember is ignored: its sum exceeds spec.minMember.");
  return {
    minMember,
    roles: roleTotal > minMember ? [] : roles,
    subgroups: policies.length === 0 ? undefined : { listed: [], policies, minMember },
    topology: topologyOf(spec.networkTopology),
    minResources: spec.minResources,
    queue: spec.queue,
    priorityClassName: spec.priorityClassName,
  };
};

function policyOf(given: z.infer<typeof policySchema>, index: number): SubgroupPolicy {
  const { subGroupSize, minSubGroups } = given;
  const topology = topologyOf(given.networkTopology);
  const common = { name: given.name || `${index}`, selector: given.labelSelector, topology };
  // KubeRay makes a subgroup of each single-host worker. Together they are just a minimum.
  if (subGroupSize <= 1 && topology === undefined) {
    return {
      ...common,
      labelKeys: [],
      minMember: minSubGroups,
      minSubgroups: Math.min(1, minSubGroups),
    };
  }
  return {
    ...common,
    labelKeys: given.matchLabelKeys,
    minMember: subGroupSize,
    minSubgroups: minSubGroups,
  };
}

function topologyOf(
  given: z.infer<typeof networkTopology> | undefined,
): TopologyRequest | undefined {
  if (given === undefined) return undefined;
  const level = given.highestTierName || given.highestTierAllowed;
  return { tier: { level, isHard: given.mode === "hard" } };
}
