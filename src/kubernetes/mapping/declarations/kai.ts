import * as z from "zod";
import type { Role, TopologyRequest } from "../gang.js";
import { findText, type Texts } from "../object-meta.js";
import { parseObject } from "../parse-object.js";
import { quote } from "../quote.js";
import { memberCount, parseSpec, type SpecReader } from "./pod-group-spec.js";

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
  parent: z.string().optional(),
  topologyConstraint: topologyConstraint.optional(),
});

const schema = z
  .object({
    minMember: memberCount,
    queue: z.string(),
    priorityClassName: z.string(),
    subGroups: z.array(subGroup),
    topologyConstraint,
  })
  .partial();

/** Reads a PodGroup of scheduling.run.ai. Pods belong to the leaves of its tree of subgroups. */
export const readKaiSpec: SpecReader = (given, refuse, warn) => {
  const { subGroups = [], queue, priorityClassName, ...spec } = parseSpec(schema, given, warn);
  const parents = new Set(subGroups.map(({ parent }) => parent));
  const roles: Role[] = [];
  for (const { name, minMember, topologyConstraint } of subGroups) {
    const topology = topologyOf(topologyConstraint);
    if (!parents.has(name)) roles.push({ name, minMember, ...(topology && { topology }) });
    else if (topology !== undefined) {
      const report = topology.required === undefined ? warn : refuse;
      report(`A topologyConstraint on the parent subgroup ${quote(name)} is not supported.`);
    }
  }
  const minMember = Math.max(
    spec.minMember ?? 0,
    roles.reduce((sum, role) => sum + role.minMember, 0),
  );
  return {
    minMember,
    roles,
    topology: topologyOf(spec.topologyConstraint),
    queue,
    priorityClassName,
  };
};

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
