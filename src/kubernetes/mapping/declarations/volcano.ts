import * as z from "zod";
import { memberCount, parseSpec, quantities, type SpecReader } from "./pod-group-spec.js";

const networkTopology = z.object({
  mode: z.enum(["hard", "soft"]).default("hard"),
  highestTierAllowed: z.int().min(0).default(1),
  highestTierName: z.string().optional(),
});

const schema = z
  .object({
    minMember: memberCount,
    minTaskMember: z.record(z.string(), memberCount),
    minResources: quantities,
    queue: z.string(),
    priorityClassName: z.string(),
    networkTopology,
    subGroupPolicy: z.array(z.looseObject({ networkTopology: networkTopology.optional() })),
  })
  .partial();

/** Reads a PodGroup of scheduling.volcano.sh. */
export const readVolcanoSpec: SpecReader = (given, refuse, warn) => {
  const spec = parseSpec(schema, given, warn);
  const { minTaskMember = {}, networkTopology: network, subGroupPolicy = [] } = spec;
  if (subGroupPolicy.some((policy) => policy.networkTopology?.mode === "hard")) {
    refuse("A hard networkTopology in spec.subGroupPolicy is not supported.");
  } else if (subGroupPolicy.length > 0)
    warn("spec.subGroupPolicy is not supported and is ignored.");
  const roles = Object.entries(minTaskMember).map(([name, minMember]) => ({ name, minMember }));
  const roleTotal = roles.reduce((sum, role) => sum + role.minMember, 0);
  const minMember = spec.minMember || roleTotal;
  if (roleTotal > minMember) warn("spec.minTaskMember is ignored: its sum exceeds spec.minMember.");
  return {
    minMember,
    roles: roleTotal > minMember ? [] : roles,
    topology: network && {
      tier: {
        level: network.highestTierName || network.highestTierAllowed,
        isHard: network.mode === "hard",
      },
    },
    minResources: spec.minResources,
    queue: spec.queue,
    priorityClassName: spec.priorityClassName,
  };
};
