import * as z from "zod";
import { memberCount, parseSpec, type SpecReader } from "./pod-group-spec.js";

const schema = z
  .object({
    schedulingPolicy: z
      .object({
        basic: z.unknown(),
        gang: z.object({ minCount: memberCount, minGroupCount: memberCount }).partial(),
      })
      .partial(),
    schedulingConstraints: z.object({ topology: z.array(z.object({ key: z.string() })) }).partial(),
    // A string in Kubernetes 1.36, an object from 1.37 on.
    disruptionMode: z.union([
      z.enum(["Pod", "PodGroup"]),
      z.object({ single: z.unknown(), all: z.unknown() }).partial(),
    ]),
    parentCompositePodGroupName: z.string(),
    priorityClassName: z.string(),
    preemptionPolicy: z.string(),
    resourceClaims: z.array(z.unknown()),
    // Derived from the priority class, or without effect on scheduling.
    priority: z.unknown(),
    workloadRef: z.unknown(),
    podGroupTemplateRef: z.unknown(),
  })
  .partial();

/** Reads a PodGroup or CompositePodGroup of any version of scheduling.k8s.io. */
export const readNativeSpec: SpecReader = (given, refuse, warn) => {
  const spec = parseSpec(schema, given, warn);
  const { disruptionMode: mode, schedulingPolicy: { gang } = {} } = spec;
  const [level, ...otherLevels] = spec.schedulingConstraints?.topology ?? [];
  if (otherLevels.length > 0) refuse("More than one topology constraint is not supported.");
  if (spec.resourceClaims?.length) refuse("Resource claims of a PodGroup are not supported.");
  const isUnit = typeof mode === "object" ? mode.all !== undefined : mode === "PodGroup";
  return {
    minMember: gang?.minCount ?? gang?.minGroupCount ?? 0,
    topology: level && { required: level.key },
    // The API server fills in the per-pod mode by default, so an annotation can still opt in.
    disruption: isUnit ? "gang" : undefined,
    priorityClassName: spec.priorityClassName,
    ...(spec.preemptionPolicy === "Never" && { mayPreempt: false }),
    parent: spec.parentCompositePodGroupName,
  };
};
