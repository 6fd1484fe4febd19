import type { Allocation } from "../../core/model/application/allocation.js";
import type { Application } from "../../core/model/application/application.js";
import {
  isSameSubmission,
  type PlacedRelease,
  type Step,
  type StepRule,
  startedReleases,
  survivorsOf,
} from "./step.js";

/** Checks that what is released stays released, for the same reason, until it is gone. */
function* staysReleased(step: Step): Iterable<string> {
  for (const { before, after } of survivorsOf(step)) {
    for (const { key, order, released } of before.allocations.rows()) {
      const later = after.allocations.get(key);
      if (released === null || later?.order !== order || later.released === released) continue;
      yield `I-12 ${before.id} ${key} was released as ${released}, now ${later.released}`;
    }
  }
}

function* releasedOnce(step: Step): Iterable<string> {
  for (const reported of byMember(startedReleases(step)).values()) {
    const [first] = reported;
    if (first === undefined) continue;
    const allowed = allowedReleases(step, first);
    if (reported.length > allowed) {
      const name = `${first.applicationID} ${first.allocationKey}`;
      yield `I-21 ${name} released ${reported.length} times, could be ${allowed} times`;
    }
  }
}

/** Checks that a release that awaits confirmation was sent to the shim. */
function* releasesAreSent(step: Step): Iterable<string> {
  const reported = byMember(startedReleases(step));
  for (const app of step.after.applications.rows()) {
    for (const allocation of app.allocations.rows()) {
      const name = `${app.id} ${allocation.key}`;
      const earlier = earlierOf(step, app, allocation);
      if (allocation.released === null || (earlier?.released ?? null) !== null) continue;
      // The shim has reported it as stopping.
      if (allocation.released === "STOPPED_BY_RM") continue;
      const types = (reported.get(memberOf(app.id, allocation.key)) ?? []).map(
        (release) => release.terminationType,
      );
      if (types.includes(allocation.released)) continue;
      yield `I-21 ${name} waits for ${allocation.released}, which was not sent`;
    }
  }
}

/** Checks that an allocation whose release was sent awaits confirmation, or is gone. */
function* sentAreReleased(step: Step): Iterable<string> {
  const reported = byMember(startedReleases(step));
  for (const { before, after } of survivorsOf(step)) {
    for (const { key, order, released } of after.allocations.rows()) {
      const name = `${after.id} ${key}`;
      if (released !== null || before.allocations.get(key)?.order !== order) continue;
      if (reported.has(memberOf(after.id, key)))
        yield `I-21 ${name} was sent a release and is not marked as released`;
    }
  }
}

/** Checks that an allocation marked `neverPreempt` is not a victim of another ask or of a quota. */
function* neverPreemptIsKept(step: Step): Iterable<string> {
  for (const { applicationID, allocationKey, preemption } of startedReleases(step)) {
    if (preemption === undefined || preemption.rule === "degraded-gang") continue;
    const victim = step.after.applications.get(applicationID)?.allocations.get(allocationKey);
    if (victim?.released && victim.shape.preemptionPolicy.neverPreempt)
      yield `B-16 ${applicationID} ${allocationKey} is never preemptible and was preempted`;
  }
}

/** The rules about releases. */
export const releaseRules: readonly StepRule[] = [
  staysReleased,
  releasedOnce,
  releasesAreSent,
  sentAreReleased,
  neverPreemptIsKept,
];

/** Ids may contain any separator, so they are joined as JSON. */
function memberOf(applicationID: string, allocationKey: string): string {
  return JSON.stringify([applicationID, allocationKey]);
}

function byMember(releases: readonly PlacedRelease[]): Map<string, PlacedRelease[]> {
  return Map.groupBy(releases, (release) => memberOf(release.applicationID, release.allocationKey));
}

/**
 * How often a key may be released in one call: once for an earlier ask or unreleased allocation,
 * and once for a new allocation with that key.
 */
function allowedReleases({ before, after }: Step, { applicationID, allocationKey }: PlacedRelease) {
  const app = before.applications.get(applicationID);
  const old = app?.allocations.get(allocationKey);
  const free = old === undefined ? app?.asks.has(allocationKey) : old.released === null;
  const later = after.applications.get(applicationID);
  const fresh = later?.allocations.get(allocationKey);
  const isFresh = fresh !== undefined && fresh.order !== old?.order;
  return Number(free ?? false) + Number(isFresh);
}

/** Finds the same allocation in the state before; a reused key does not count. */
function earlierOf({ before }: Step, app: Application, { key, order }: Allocation) {
  const earlier = before.applications.get(app.id);
  if (earlier === undefined || !isSameSubmission(earlier, app)) return undefined;
  const allocation = earlier.allocations.get(key);
  return allocation?.order === order ? allocation : undefined;
}
