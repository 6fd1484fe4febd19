// Swaps the gang declaration of an application that may already be running. Instead of editing its
// `GangState`, `replaceGang` builds a new one:
//
// 1. It takes the members out of the indexes, swaps the state, and puts them back.
// 2. It carries over what the old state knew about lost members.
// 3. It ends the claims that no longer suit the gang.
//
// For example, a gang with a minimum of 4 runs 3 members, and has a held place for the fourth. If
// the minimum is lowered to 3, that place is freed.

import { closesNode } from "../../index/asks/claim-target.js";
import { findGangDemand } from "../../index/asks/eligibility.js";
import type { GangState } from "../../index/asks/gang-state.js";
import { isLive } from "../../index/asks/member-status.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import { newGangState } from "../../index/new-entries.js";
import { retryUnitSearches } from "../../index/preemption/preemptor-rules.js";
import { markVictimsChanged } from "../../index/preemption/victim-list.js";
import { redeclare, setShape } from "../../ledger/bookkeeping.js";
import { endClaim, endNominations } from "../../ledger/claims.js";
import { dropAnnouncedSize } from "../../ledger/gang.js";
import { heldPlacesOf } from "../../ledger/held-places.js";
import { clearTimer } from "../../ledger/timers.js";
import { markApplicationDirty, type View } from "../../ledger/view.js";
import type { Submission } from "../../model/application/application.js";
import { topologyTextOf } from "../../model/application/topology-scope.js";
import { cancelGangWait } from "../application/await-start.js";
import { endDegradation, trackDegradation } from "../application/reconcile-gangs.js";
import { releaseHeldPlaces } from "../member/expected-members.js";
import { countEnd } from "../member/remove-member.js";
import { GangLosses } from "../preemption/units/gang-losses.js";
import { countPlaceholder } from "./add-member.js";

/** The members that change their task group, each with its new one; null: no task group. */
export type Moves = ReadonlyMap<MemberEntry, string | null>;

/**
 * Gives an application a new submission, whose gang declaration has been checked already. Its
 * allocations stay. The cost is linear in its members.
 */
export function replaceGang(
  view: View,
  app: ApplicationEntry,
  submission: Submission,
  moves: Moves,
): void {
  const { gangState: old, partition, submission: before } = app;
  // An application that stays undeclared, such as a gang of only placeholders, keeps its gang
  // state.
  const staysUndeclared = (app.submission.gang ?? submission.gang) === undefined;
  const isRegrouped =
    moves.size > 0 || topologyTextOf(app.submission.gang) !== topologyTextOf(submission.gang);
  // List the needed members before the minimum changes. If an earlier update has left such a list,
  // that one still applies.
  const formerlyNeeded = old?.formerMinimum ?? listNeeded(app);
  endSplitReplacements(moves);
  if (submission.gang === undefined && !staysUndeclared) {
    cancelGangWait(app);
    endDegradation(app);
  }
  redeclare(app, () => {
    app.submission = submission;
    for (const [member, name] of moves) moveToGroup(member, name);
    if (staysUndeclared) return;
    // The application may have announced placeholders of a total size, and have a timer that waits
    // for their asks. The declaration replaces both.
    dropAnnouncedSize(view, app);
    clearTimer(partition, "asks", submission.id);
    app.gangState = newGangState(view.names, app);
  });
  if (old !== null && !staysUndeclared) carryOver(view, app, old, before);
  keepFormerMinimum(app, formerlyNeeded);
  endInvalidClaims(app, isRegrouped);
  // Most answers of `emptyCluster` are stored by size, and stay true. Those for a tree are stored
  // by application, so they are outdated now.
  if (app.gangState?.tree !== undefined) partition.emptyCluster = null;
  app.gangState?.markChanged();
  // A lower minimum, for example, may let other jobs preempt some of the members. So let the failed
  // searches for victims run again. Both calls do the same, under different conditions: the first
  // if the profile preempts by gang, and the second also if this application is a declared gang.
  retryUnitSearches(partition);
  retryUnitSearches(app);
  markVictimsChanged(app, "order");
  markApplicationDirty(app);
}

/**
 * Cancels the placeholder replacements in which the moves put the ask and its placeholder into
 * different task groups. An ask can only replace a placeholder of its own task group.
 */
function endSplitReplacements(moves: Moves): void {
  const groupOf = (member: MemberEntry): string | null | undefined =>
    moves.has(member) ? moves.get(member) : member.shape.taskGroupName;
  for (const member of moves.keys()) {
    // The moved member may be either side of a replacement.
    const claim = member.claim ?? member.releasedFor;
    if (claim?.kind !== "replacement") continue;
    if (claim.releases.some((each) => groupOf(each) !== groupOf(claim.ask))) endClaim(claim);
  }
}

/**
 * Moves a member to another task group. A placeholder leaves the counters of its old group as if it
 * had timed out, and is added to those of the new one.
 */
function moveToGroup(member: MemberEntry, taskGroupName: string | null): void {
  const { app, shape } = member;
  if (shape.placeholder) countEnd(member, "timedOut");
  setShape(member, { ...shape, taskGroupName });
  member.conditions = "";
  if (shape.placeholder) countPlaceholder(app, member);
}

/**
 * Copies the record of losses from the old gang state to the new one, and frees the held places
 * that a lower minimum no longer needs.
 */
function carryOver(view: View, app: ApplicationEntry, old: GangState, before: Submission): void {
  const { gangState: gang } = app;
  if (gang === null) return;
  gang.lostTo = old.lostTo;
  // The grace period normally goes on. But the gang may have been below its minimum only because an
  // earlier update raised the minimum (`growsTogether`), without any loss. It has then used none of
  // its grace period.
  gang.degradedSince = before.gang?.growsTogether && old.lostTo === null ? null : old.degradedSince;
  gang.startedAt = old.startedAt;
  gang.tree?.restore({ degradedGroups: old.tree?.status.degradedGroups ?? [] });
  for (const { name, hasLost } of old.tree?.root.listSubtree() ?? []) {
    const group = gang.tree?.find(name);
    if (group !== undefined) group.hasLost = hasLost;
  }
  trackDegradation(view, app);
  const byGroup = Map.groupBy(heldPlacesOf(app, "replacement"), ({ shape }) => shape.taskGroupName);
  for (const [name, places] of byGroup) {
    // A group has a declared minimum, and a minimum in force (`minimumOf`), which can be higher.
    // For example, it declares 1, and three more members join within the capacity that the gang has
    // announced (`minResources`), so 4 is in force. An update that declares 1 again has lowered
    // nothing. So the new minimum must be below both old ones. Infinity: none was declared.
    const declared = before.gang?.taskGroups.find((each) => each.name === name)?.minMember;
    const isLowered =
      gang.minimumOf(name) < Math.min(old.minimumOf(name), declared ?? Number.POSITIVE_INFINITY);
    if (!isLowered) continue;
    const lacking = Math.max(0, -gang.surplusOf(name));
    releaseHeldPlaces(view, places.slice(lacking));
  }
}

function listNeeded({ gangState: gang, members }: ApplicationEntry): readonly string[] {
  if (gang === null) return [];
  const surplus = new Set(new GangLosses().listSurplus(gang));
  const needed = [...members.values()].filter((each) => isLive(each) && !surplus.has(each));
  return Object.freeze(needed.map(({ shape }) => shape.key).sort());
}

/**
 * Records which members a growing gang needed before the update, so that its growth spares them.
 * For example, an update raises the minimum of group a, and lowers that of group b, whose running
 * members become surplus. To grow, a gang may evict its own surplus, but it must not evict these.
 * Nothing is recorded (undefined) if all of `former` are sure to stay needed.
 */
function keepFormerMinimum(app: ApplicationEntry, former: readonly string[]): void {
  if (!app.gangState?.isGrowing) return;
  const needed = new Set(listNeeded(app));
  // A tree may need a number of members in total, from any of its groups (`hasTotals`). New members
  // can then take the place of running ones in that total, so none is sure to stay needed.
  const staysNeeded = !app.gangState.tree?.hasTotals && former.every((key) => needed.has(key));
  app.gangState.formerMinimum = staysNeeded ? undefined : former;
}

/**
 * Ends the claims of a gang's asks that its new declaration makes useless.
 *
 * @param isRegrouped  members have changed their task group, or the topology request has changed
 */
function endInvalidClaims(app: ApplicationEntry, isRegrouped: boolean): void {
  const { gangState: gang, members } = app;
  if (gang === null) return;
  // A whole node that an ask has taken for itself is of no use if the asks must now start together,
  // or under a topology request, or as a tree. An ask that can only run on that node
  // (`requiredNode`) keeps it.
  if (gang.needsAllOrNothing || gang.scopes || gang.tree) {
    for (const { claim, shape } of members.values())
      if (claim !== null && closesNode(claim) && shape.requiredNode === null) endClaim(claim);
  }
  if (app.nominatedCount === 0) return;
  // Under a topology request, regrouping ends all nominations, because their nodes were chosen for
  // other racks or zones.
  if (isRegrouped && gang.scopes !== undefined) return endNominations(members.values());
  // Only the asks of the gang's demand keep their nominations. A tree is left alone, because its
  // nominations are checked elsewhere, after every change. So is a gang that has no demand now.
  const demand = gang.tree === undefined ? findGangDemand(app) : undefined;
  if (demand === undefined) return;
  const needed = new Set(demand.asks);
  endNominations([...members.values()].filter((member) => !needed.has(member)));
}
