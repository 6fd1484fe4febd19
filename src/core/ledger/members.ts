import type { MemberEntry } from "../index/entries.js";
import type { TerminationType } from "../model/application/allocation.js";
import { gone, moveMember } from "./bookkeeping.js";
import { leaveApplication } from "./enroll.js";
import { noteRelease } from "./notes.js";
import { touchMember } from "./view.js";

/**
 * Removes a member from all totals and from the claim that awaits it, without an effect or idle
 * check.
 *
 * @param type  the termination type; unknown if its node was removed
 */
export function dropMember(member: MemberEntry, type: TerminationType): void {
  const { makesRoomFor } = member;
  noteRelease(member, type);
  moveMember(member, gone);
  leaveApplication(member, type);
  if (makesRoomFor === null) return;
  member.makesRoomFor = null;
  const { releases } = makesRoomFor;
  releases.splice(releases.indexOf(member), 1);
  touchMember(makesRoomFor.ask);
}
