import * as z from "zod";
import { span } from "./drawn.js";
import { countTo, part, positive } from "./scalars.js";

/** How a run goes, as far as a scenario says it. */
export const settings = z.strictObject({
  profile: z
    .enum(["classic", "modern", "batch"])
    .optional()
    .describe("How gangs live. Default: classic."),
  startGate: z
    .enum(["off", "quota", "fit"])
    .optional()
    .describe("What a gang waits for. Default: fit; with an autoscaler quota."),
  seed: z
    .int()
    .min(0)
    .max(2 ** 32 - 1)
    .optional()
    .describe("Of all that is drawn. Default: 1."),
  confirmDelay: span.optional().describe("How long a deleted pod takes to be gone."),
  createDelay: span.optional().describe("How long the members of a complete gang take to be made."),
  backOff: span.optional().describe("How long an owner waits after a time-out."),
  maxAttempts: countTo(1_000_000).optional().describe("How often an owner submits a job at most."),
  placeholderTimeout: positive.optional().describe("Of the gangs that name none."),
  memberFailures: part.optional().describe("The part of all members that fail on their way."),
  lostConfirmations: part
    .optional()
    .describe("The part of all confirmations that get lost and come a minute later."),
});
