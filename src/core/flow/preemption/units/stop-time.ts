import type { Millis } from "../../../base/time.js";
import type { MemberEntry, PartitionEntry } from "../../../index/entries.js";
import { overdueAt } from "../../../index/reservations/expected-ends.js";
import {
  defaultTerminationGraceMs,
  graceOf,
  terminationMarginMs,
} from "../../../model/application/termination-grace.js";
import { graceCapOf } from "../../../model/queue/safeguards.js";

/** A member that stops within this time is as good a victim as any. */
export const promptStopMs = defaultTerminationGraceMs;

/**
 * How long a preemptor would wait for the capacity of a member. A grace period under a cap counts
 * as none: the administrator has accepted that wait, and a tenant could shield its work with it.
 */
export function stopTimeOf(member: MemberEntry, now: Millis): Millis {
  const { app, shape, status, released, releasedAt } = member;
  const isCapped = Number.isFinite(graceCapOf(app.queue));
  if (status === "held" || (isCapped && released !== "STOPPED_BY_RM")) return 0;
  if (released === null) return graceOf(shape);
  if (releasedAt === null) return 0;
  return Math.min(Number.MAX_SAFE_INTEGER, overdueAt(member) - terminationMarginMs - now);
}

/** The releases in progress that may take longer than `promptStopMs`. */
export function listSlowReleases({ ends }: PartitionEntry, now: Millis): MemberEntry[] {
  if (ends.releasing.size === 0) return [];
  const late = [...ends.awaitedAt(now + promptStopMs + terminationMarginMs)];
  return late.filter((member) => stopTimeOf(member, now) > promptStopMs);
}
