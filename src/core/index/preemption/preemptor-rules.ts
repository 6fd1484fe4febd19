import type { Millis } from "../../base/time.js";
import { batchSettingsOf } from "../../model/queue/properties.js";
import { awaitsVictims } from "../asks/claim-target.js";
import { type Demand, isSurplus } from "../asks/demand.js";
import { confinedKey } from "../asks/eligibility.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry, QueueEntry } from "../entries.js";
import { findUp } from "../queues/find-up.js";
import type { PreemptorRules } from "./preemption-queue.js";

/** Which asks may preempt, from when, and which of them are equivalent. */
export const preemptorRules: PreemptorRules<MemberEntry> = {
  mayPreempt,
  isNominee,
  retriesInRounds: ({ app, shape }) => shape.requiredNode === null && usesGangPreemption(app),
  entitledAt,
  keyOf,
};

/**
 * When an ask may first search for victims: after its queue's preemption delay. With YuniKorn's
 * search, one that has already preempted waits for `preemptionAgain` instead. An ask with a
 * required node may search as soon as it has reserved that node.
 */
export function entitledAt({ app, shape, claim, preemptedAt }: MemberEntry): Millis {
  if (shape.requiredNode !== null) return claim?.madeAt ?? 0;
  if (preemptedAt === null || usesGangPreemption(app))
    return shape.createdAt + app.queue.settings.preemptionDelay;
  return preemptedAt + app.partition.profile.timing.preemptionAgain;
}

/**
 * Whether an ask's policy and queue allow it to preempt. An ask with a required node needs neither,
 * and preempts once per reservation.
 */
function mayPreempt({ app, shape, claim, preemptedAt }: MemberEntry): boolean {
  const { partition } = app;
  if (shape.requiredNode !== null) return claim?.kind === "reservation";
  if (!shape.preemptionPolicy.allowPreemptOther || !partition.preemption.enabled) return false;
  if (usesGangPreemption(app)) {
    const hasRule =
      partition.consolidatesAlways ||
      hasGuarantee(app.queue) ||
      app.queue.settings.preemptsWithinQueue === true ||
      reclaimsFairShare(app.queue);
    return hasRule && !awaitsVictims(claim);
  }
  return (
    (preemptedAt === null || partition.profile.timing.preemptionAgain > 0) &&
    hasGuarantee(app.queue)
  );
}

/**
 * Whether an ask has preempted and is tracked until its victims stop. YuniKorn's search for an
 * ordinary ask does not count on releases in progress, so its preemptors are left out.
 */
function isNominee({ claim, shape }: MemberEntry): boolean {
  return (
    claim?.kind === "nomination" || (claim?.kind === "preemption" && shape.requiredNode !== null)
  );
}

/** Whether `fairshare.reclaim` applies to a leaf at any level. */
export function reclaimsFairShare(leaf: QueueEntry): boolean {
  return findUp(leaf, ({ parent }) => parent?.settings.reclaimsFairShare === true) !== undefined;
}

function hasGuarantee(leaf: QueueEntry): boolean {
  for (let queue: QueueEntry | null = leaf; queue !== null; queue = queue.parent) {
    if (queue.guaranteed !== null) return true;
  }
  return false;
}

/** The immutable fields that determine an ask's victims. */
function keyOf({ app, shape, size }: MemberEntry): string {
  const group = shape.taskGroupName === null ? "" : ` ${shape.taskGroupName}`;
  const kind = `${shape.placeholder ? "placeholder" : "real"}${confinedKey({ app, shape })}`;
  const where = shape.requiredNode === null ? "" : ` on ${shape.requiredNode}`;
  return `${app.submission.sequence} ${size.key} ${shape.priority} ${kind}${group}${where}`;
}

/**
 * Whether the gang planner chooses the victims, instead of YuniKorn's search for one ask on one
 * node. It always does for a declared gang.
 */
export function usesGangPreemption(subject: ApplicationEntry | PartitionEntry): boolean {
  if (!("submission" in subject)) return subject.choices.gangPreemption === true;
  return subject.submission.gang !== undefined || usesGangPreemption(subject.partition);
}

/** Lets failed searches run again after a change that YuniKorn's search would not notice. */
export function retryUnitSearches(subject: ApplicationEntry | PartitionEntry): void {
  const { preemptionQueue } = "submission" in subject ? subject.partition : subject;
  if (usesGangPreemption(subject)) preemptionQueue.hasChanged = true;
}

/** Whether a configured queue, or those created from its template, can be moved for any job. */
export function consolidatesAlways({
  state,
  settings,
}: Pick<QueueEntry, "state" | "settings">): boolean {
  const sources = [settings, batchSettingsOf(settings.template?.properties ?? {})];
  return (
    settings.managed &&
    state !== "Draining" &&
    sources.some(({ consolidation }) => consolidation === "always")
  );
}

/** How long a job waits before `preemption.withinqueue: newer` applies to it. */
export const newerDelayMs = 3_600_000;

/** From when a demand may evict later jobs of its leaf; infinite: never. */
export function preemptsNewerAt(demand: Demand): Millis {
  return demand.app.queue.settings.preemptsNewer && !isSurplus(demand)
    ? demand.createdAt + newerDelayMs
    : Number.POSITIVE_INFINITY;
}

/** From when a demand outside its guarantee may move running work to other nodes. */
export function movesOthersAt({ app, createdAt }: Demand): Millis {
  return createdAt + app.partition.profile.timing.gangPatienceMs;
}
