import * as z from "zod";
import { memberCount, parseSpec, quantities, type SpecReader } from "./pod-group-spec.js";

const schema = z
  .object({
    minMember: memberCount,
    minResources: quantities,
    scheduleTimeoutSeconds: z.int32().min(0),
  })
  .partial();

/** Reads a PodGroup of scheduling.x-k8s.io, the API of the coscheduling plugin. */
export const readSchedulerPluginsSpec: SpecReader = (given, _, warn) => {
  const {
    minMember = 0,
    minResources,
    scheduleTimeoutSeconds = 0,
  } = parseSpec(schema, given, warn);
  return { minMember, minResources, timeoutMs: scheduleTimeoutSeconds * 1000 };
};
