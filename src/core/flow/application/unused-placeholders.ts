// Without a declaration, the placeholders set the minimum of a gang, although the job may never use
// them all. A placeholder that ends without adding a member therefore leaves the minimum: its member
// is *postponed*. With three placeholders and two members, a retry that takes the spare lowers the
// minimum to two. A third member that asks before the placeholder timeout raises it again.
// Source: B-05.

import type { GangState } from "../../index/asks/gang-state.js";
import { isLive } from "../../index/asks/member-status.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";

/** Whether real members run in a gang whose minimum comes from its placeholders. */
export function runsUndeclared({ gangState, submission, members }: ApplicationEntry): boolean {
  if (!gangState?.keepsMinimum || submission.gang !== undefined) return false;
  for (const member of members.values())
    if (isLive(member) && !member.shape.placeholder && !member.node?.isRemoved) return true;
  return false;
}

/** Takes a placeholder that has ended out of the minimum, unless an ask makes up for it. */
export function postponeIfUnused({ app, shape }: MemberEntry): void {
  const name = shape.taskGroupName ?? "";
  if (app.gangState && app.gangState.requestedSurplusOf(name) < 0 && runsUndeclared(app))
    app.gangState.postpone(name, 1);
}

/** Returns postponed members to the minimum once they ask, until the placeholder timeout. */
export function admitPostponed({ now }: View, app: ApplicationEntry, gang: GangState): void {
  if (app.submission.gang !== undefined || app.life.timedOut) return;
  // The timer itself ends with the last placeholder.
  const hasRunTooLong = (member: MemberEntry): boolean =>
    isLive(member) && member.placedAt + app.submission.placeholderTimeoutMs <= now;
  for (const { name, count } of gang.postponed) {
    const arrived = Math.min(count, gang.requestedSurplusOf(name));
    if (arrived > 0 && ![...app.members.values()].some(hasRunTooLong))
      gang.postpone(name, -arrived);
  }
}
