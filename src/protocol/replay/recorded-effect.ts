import * as z from "zod";
import type { Effect } from "../../core/contract/response.js";
import { applicationState } from "../application-state.js";
import { terminationType } from "../input/releases.js";

const text = z.string();
const application = { applicationID: text, submission: z.int().optional() };
const member = { ...application, allocationKey: text };
const release = z.object({
  ...member,
  terminationType,
  message: text,
  preemption: z.object({ queue: text, ask: z.object(member).nullable() }).optional(),
});

const effect = z.discriminatedUnion("kind", [
  z.object({ kind: z.enum(["acceptedConfig", "acceptedNode"]) }),
  z.object({ kind: z.literal("acceptedApplication"), ...application }),
  z.object({
    kind: z.enum(["rejectedConfig", "rejectedNode", "rejectedApplication", "rejectedAllocation"]),
    code: text,
    reason: text,
  }),
  z.object({
    kind: z.literal("updatedApplication"),
    ...application,
    state: applicationState,
    message: text,
  }),
  z.object({ kind: z.literal("newAllocation"), ...member, nodeID: text }),
  z.object({
    kind: z.enum(["releasedAllocations", "releasedAllocationAsks"]),
    releases: z.array(release),
  }),
]);

/** Checks the fields that a replay reads. Effects of the first release have no sequence numbers. */
export function isRecordedEffect(value: unknown): value is Effect {
  return effect.safeParse(value).success;
}
