import * as z from "zod";
import { type Constraints, findPodFault } from "../../constraints/index.js";
import { labels } from "./scalars.js";

/** The size limit of constraints and labels, which are copied for each task group. */
const maxTextLength = 2000;
const tooLong = `must have at most ${maxTextLength} characters`;

const constraints = z
  .custom<Constraints>()
  .refine((value) => lengthOf(value) <= maxTextLength, { message: tooLong, abort: true })
  .superRefine((value, context) => {
    const fault = findPodFault({ constraints: value });
    if (fault !== undefined) {
      const [, ...path] = fault.split(".");
      context.addIssue({ code: "custom", path, message: "must be as in the spec of a pod" });
    }
  })
  .meta({
    type: "object",
    properties: {
      nodeSelector: { type: "object", additionalProperties: { type: "string" } },
      affinity: { type: "object" },
      tolerations: { type: "array", items: { type: "object" } },
      topologySpreadConstraints: { type: "array", items: { type: "object" } },
    },
    additionalProperties: false,
  });

/** The keys that describe members as pods. */
export const podFields = {
  constraints: constraints
    .optional()
    .describe("Placement constraints: nodeSelector, affinity, ... as in the spec of a pod."),
  labels: labels
    .refine((value) => lengthOf(value) <= maxTextLength, tooLong)
    .optional()
    .describe("Pod labels, for affinity."),
};

function lengthOf(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 1;
  return Object.entries(value).reduce((sum, [key, inner]) => sum + key.length + lengthOf(inner), 0);
}
