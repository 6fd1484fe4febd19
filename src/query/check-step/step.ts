import type { Release, UpdateResponse } from "../../core/contract/response.js";
import type { Application } from "../../core/model/application/application.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { Profile } from "../../core/model/profile/profile.js";

/** One partition before and after a call, with the response. */
export interface Step {
  readonly before: Partition;
  readonly after: Partition;
  readonly response: UpdateResponse;
  readonly profile: Profile;
}

/**
 * One check of a step. It yields a message per violation, which starts with the id of the
 * invariant.
 */
export type StepRule = (step: Step) => Iterable<string>;

/** An application that is in both states as one submission; a reused id does not count. */
export interface Survivor {
  readonly before: Application;
  readonly after: Application;
}

/** The applications that lived through the step. */
export function survivorsOf({ before, after }: Step): Survivor[] {
  return [...before.applications.rows()].flatMap((app) => {
    const later = after.applications.get(app.id);
    return later !== undefined && isSameSubmission(app, later)
      ? [{ before: app, after: later }]
      : [];
  });
}

/** The applications that did not live through the step. */
export function endedIn({ before, after }: Step): Application[] {
  return [...before.applications.rows()].filter(
    (app) => !isSameSubmission(app, after.applications.get(app.id)),
  );
}

/** True when both are one application, and not two that shared an id. */
export function isSameSubmission(one: Application, other: Application | undefined): boolean {
  return one.submission.sequence === other?.submission.sequence;
}

/** A release with the index of its effect. */
export interface PlacedRelease extends Release {
  readonly at: number;
}

/** The releases of allocations that the core started by itself and that the shim must confirm. */
export function startedReleases(step: Step): PlacedRelease[] {
  return releasesIn(step, "releasedAllocations").filter(
    ({ terminationType }) =>
      terminationType === "TIMEOUT" ||
      terminationType === "PREEMPTED_BY_SCHEDULER" ||
      terminationType === "PLACEHOLDER_REPLACED",
  );
}

/** The releases of one kind in this partition, in the order of the effects. */
export function releasesIn(
  { before, response }: Step,
  kind: "releasedAllocations" | "releasedAllocationAsks",
): PlacedRelease[] {
  return response.effects.flatMap((effect, at) =>
    effect.kind === kind
      ? effect.releases
          .filter((release) => release.partitionName === before.name)
          .map((release) => ({ ...release, at }))
      : [],
  );
}

/** The indexes of the effects that allocate a key. */
export function allocationEffects(step: Step, applicationID: string, key: string): number[] {
  return step.response.effects.flatMap((effect, at) => {
    if (effect.kind !== "newAllocation" || effect.allocationKey !== key) return [];
    if (effect.partitionName !== step.before.name) return [];
    return effect.applicationID === applicationID ? [at] : [];
  });
}

/**
 * The index from which all effects come from scheduling: that of the first placeholder replacement,
 * because only scheduling starts one and it runs last.
 */
export function schedulingSurelyFrom({ response }: Step): number {
  const first = response.effects.findIndex(
    (effect) =>
      effect.kind === "releasedAllocations" &&
      effect.releases.some((release) => release.terminationType === "PLACEHOLDER_REPLACED"),
  );
  return first < 0 ? response.effects.length : first;
}
