import type { SchedulerEvent } from "../core/contract/event.js";
import type { Effect, Ignored, UpdateResponse } from "../core/contract/response.js";
import type { OptionNames } from "../protocol/warnings.js";

/** The events of a scheduler: each effect under its kind, and four more. */
export type SchedulerEvents = {
  [Kind in Effect["kind"]]: Extract<Effect, { kind: Kind }>;
} & {
  /** Every effect, in order. */
  effect: Effect;
  /** A request that changed nothing, with the reason. */
  ignored: Ignored;
  /** Every scheduler event, in order. Events are only produced while there is a listener. */
  event: SchedulerEvent;
  /** The whole response of one call of `advance`, after its effects and events. */
  response: UpdateResponse;
};

/** How a job has finished. */
export type JobOutcome = "completed" | "failed";

/** Receives each finished job from a host that removes its applications itself. */
export type OutcomeListener = (queue: string, outcome: JobOutcome) => void;

/** The names that `Scheduler.on` accepts. */
export const eventNames: OptionNames<SchedulerEvents> = {
  newAllocation: true,
  releasedAllocations: true,
  releasedAllocationAsks: true,
  rejectedAllocation: true,
  acceptedApplication: true,
  updatedApplication: true,
  rejectedApplication: true,
  acceptedNode: true,
  rejectedNode: true,
  acceptedConfig: true,
  rejectedConfig: true,
  effect: true,
  ignored: true,
  event: true,
  response: true,
};
