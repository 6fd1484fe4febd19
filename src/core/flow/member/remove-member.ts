import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import { refreshOwed } from "../../ledger/accounts.js";
import { endClaim } from "../../ledger/claims.js";
import { countOut } from "../../ledger/gang.js";
import { dropMember } from "../../ledger/members.js";
import { clearTimer } from "../../ledger/timers.js";
import { groupOf, touchGroup, type View } from "../../ledger/view.js";
import type { TerminationType } from "../../model/application/allocation.js";
import { endWait } from "../application/await-start.js";
import { settle } from "../application/settle.js";

/**
 * Removes an allocation for good and lets its application react. A takeover that waited for it
 * is undone first, so that the application is not idle in between. Source: C-140, G-49.
 */
export function removeAllocation(view: View, member: MemberEntry, type: TerminationType): void {
  if (member.makesRoomFor?.kind === "takeover") endClaim(member.makesRoomFor);
  takeAway(member, type);
  settle(view, member.app, member.shape.placeholder ? "placeholder" : "real");
}

/** Removes an allocation and counts how it went; its application does not look at itself yet. */
export function takeAway(member: MemberEntry, type: TerminationType): void {
  const { app, shape } = member;
  dropMember(member, type);
  if (!shape.placeholder) return;
  countEnd(member, type === "PLACEHOLDER_REPLACED" ? "replaced" : "timedOut");
  endTimeout(app);
}

/** Removes an ask, pending or parked; its application does not look at itself yet. */
export function takeAwayAsk(view: View, member: MemberEntry, type: TerminationType): void {
  const { app, shape, size } = member;
  dropMember(member, type);
  if (!shape.placeholder) return;
  // Else G-31 would withhold the members of its group for ever.
  countEnd(member, "timedOut");
  countOut(view, app, size);
  if (app.pendingPlaceholders === 0 && app.submission.gang === undefined) endWait(app);
  endTimeout(app);
}

/** The time-out ends with the last placeholder, placed or pending. Source: L-12. */
function endTimeout(app: ApplicationEntry): void {
  if (app.placeholderCount + app.pendingPlaceholders > 0) return;
  clearTimer(app.partition, "placeholder", app.submission.id);
  refreshOwed(app);
}

/** It was taken over by a member, or went in any other way. Source: G-90. */
function countEnd(placeholder: MemberEntry, end: "replaced" | "timedOut"): void {
  const group = groupOf(placeholder);
  group[end] += 1;
  touchGroup(placeholder.app, group);
}
