// Without a declaration, the placeholders set the minimum of a gang, although the job may never use
// them all. So while real members run, the minimum of a task group follows what the job has or asks
// for. It stays between the most members that have run at once and the number of placeholders. With
// three placeholders and two members, a retry that takes the spare lowers the minimum to two, and
// the third member is *postponed*. If it asks before the placeholder timeout, the minimum is three
// again.

import type { GangState } from "../../index/asks/gang-state.js";
import { isLive } from "../../index/asks/member-status.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";

/** Takes unused placeholders out of the minimums, and puts back the members that ask after all. */
export function reconcilePostponed({ now }: View, app: ApplicationEntry, gang: GangState): void {
  if (app.submission.gang !== undefined || !gang.keepsMinimum) return;
  // The timer ends with the last placeholder, so a member's run time must show the timeout too.
  const hasRunTooLong = (member: MemberEntry): boolean =>
    isLive(member) && member.placedAt + app.submission.placeholderTimeoutMs <= now;
  const isLate = (): boolean => app.life.timedOut || [...app.members.values()].some(hasRunTooLong);
  for (const { name, peak, postponed } of gang.placeholderUse) {
    const surplus = gang.requestedSurplusOf(name);
    const unused = Math.min(-surplus, gang.minimumOf(name) - peak);
    const arrived = Math.min(surplus, postponed);
    // A spare placeholder must not hide the loss of a member that never returns.
    if (unused > 0 && gang.runsUndeclared && !gang.awaitsRetry(name)) gang.postpone(name, unused);
    else if (arrived > 0 && !isLate()) gang.postpone(name, -arrived);
  }
}
