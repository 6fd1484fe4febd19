import type { Millis } from "../../base/time.js";
import type { MemberShape } from "./ask.js";

/** The tag that says how many seconds a member may take to stop. */
export const terminationGraceTag = "ganger/terminationGracePeriodSeconds";

/** The tag of a member that is already stopping: the end of its grace period, in epoch seconds. */
export const deletionTimeTag = "ganger/deletionTime";

/** The termination grace period of a member without a valid tag. */
export const defaultTerminationGraceMs: Millis = 600_000;

/** The time allowed beyond the grace period to signal, kill and clean up a member. */
export const terminationMarginMs: Millis = 120_000;

/** When a release that was requested at a time becomes overdue. Source: B-13. */
export function releaseDeadlineOf({ tags }: MemberShape, releasedAt: Millis): Millis {
  const stopsAt = parseSeconds(tags[deletionTimeTag]) ?? releasedAt + graceOf(tags);
  return Math.max(releasedAt, stopsAt) + terminationMarginMs;
}

/** When a member that was reported as stopping was asked to stop, and when it is overdue. */
export function findDeletion({
  tags,
}: MemberShape): { readonly requestedAt: Millis; readonly overdueAt: Millis } | undefined {
  const stopsAt = parseSeconds(tags[deletionTimeTag]);
  if (stopsAt === undefined) return undefined;
  return { requestedAt: stopsAt - graceOf(tags), overdueAt: stopsAt + terminationMarginMs };
}

function graceOf(tags: MemberShape["tags"]): Millis {
  return parseSeconds(tags[terminationGraceTag]) ?? defaultTerminationGraceMs;
}

function parseSeconds(text = ""): Millis | undefined {
  return /^[0-9]+$/.test(text) ? Number(text) * 1000 : undefined;
}
