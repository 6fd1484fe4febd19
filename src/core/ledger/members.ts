import type { MemberEntry } from "../index/entries.js";
import type { TerminationType } from "../model/application/allocation.js";
import { leaveApplication } from "./applications.js";
import { moveMember, removed } from "./bookkeeping.js";
import { emitReleaseEvents } from "./member-events.js";
import { markMemberDirty } from "./view.js";

/**
 * Removes a member from all totals and from the claim that awaits it, without an effect or idle
 * check.
 *
 * @param type  the termination type; unknown if its node was removed
 */
export function dropMember(member: MemberEntry, type: TerminationType): void {
  const { releasedFor } = member;
  emitReleaseEvents(member, type);
  moveMember(member, removed);
  leaveApplication(member, type);
  if (releasedFor === null) return;
  member.releasedFor = null;
  const { releases } = releasedFor;
  releases.splice(releases.indexOf(member), 1);
  markMemberDirty(releasedFor.ask);
}
