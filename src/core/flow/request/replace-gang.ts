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

/** The members that change their task group, each with its new one. */
export type Moves = ReadonlyMap<MemberEntry, string | null>;

/** Gives an application a valid new declaration. The cost is linear in its members. */
export function replaceGang(
  view: View,
  app: ApplicationEntry,
  submission: Submission,
  moves: Moves,
): void {
  const { gangState: old, partition, submission: before } = app;
  // A gang of placeholders that gets no declaration stays what it is.
  const staysUndeclared = (app.submission.gang ?? submission.gang) === undefined;
  const isRegrouped =
    moves.size > 0 || topologyTextOf(app.submission.gang) !== topologyTextOf(submission.gang);
  const needed = old?.formerMinimum ?? listNeeded(app);
  endSplitReplacements(moves);
  if (submission.gang === undefined && !staysUndeclared) {
    cancelGangWait(app);
    endDegradation(app);
  }
  redeclare(app, () => {
    app.submission = submission;
    for (const [member, name] of moves) moveToGroup(member, name);
    if (staysUndeclared) return;
    dropAnnouncedSize(view, app);
    clearTimer(partition, "asks", submission.id);
    app.gangState = newGangState(view.names, app);
  });
  if (old !== null && !staysUndeclared) carryOver(view, app, old, before);
  keepFormerMinimum(app, needed);
  endInvalidClaims(app, isRegrouped);
  // What is known about the demands of a tree is filed under its application.
  if (app.gangState?.tree !== undefined) partition.emptyCluster = null;
  app.gangState?.markChanged();
  // The new declaration may turn its members into victims.
  retryUnitSearches(partition);
  retryUnitSearches(app);
  markVictimsChanged(app, "order");
  markApplicationDirty(app);
}

/** An ask can only replace a placeholder of its own task group. */
function endSplitReplacements(moves: Moves): void {
  const groupOf = (member: MemberEntry): string | null | undefined =>
    moves.has(member) ? moves.get(member) : member.shape.taskGroupName;
  for (const member of moves.keys()) {
    const claim = member.claim ?? member.releasedFor;
    if (claim?.kind !== "replacement") continue;
    if (claim.releases.some((each) => groupOf(each) !== groupOf(claim.ask))) endClaim(claim);
  }
}

function moveToGroup(member: MemberEntry, taskGroupName: string | null): void {
  const { app, shape } = member;
  if (shape.placeholder) countEnd(member, "timedOut");
  setShape(member, { ...shape, taskGroupName });
  member.conditions = "";
  if (shape.placeholder) countPlaceholder(app, member);
}

/** Keeps what the old gang has lost, and frees the places that a lower minimum no longer needs. */
function carryOver(view: View, app: ApplicationEntry, old: GangState, before: Submission): void {
  const { gangState: gang } = app;
  if (gang === null) return;
  gang.lostTo = old.lostTo;
  // The wait for new members uses up no grace period.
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
    // Members within `minResources` have raised the old minimum, and will raise the new one.
    const declared = before.gang?.taskGroups.find((each) => each.name === name)?.minMember;
    if (gang.minimumOf(name) < Math.min(old.minimumOf(name), declared ?? Number.POSITIVE_INFINITY))
      releaseHeldPlaces(view, places.slice(Math.max(0, -gang.surplusOf(name))));
  }
}

/** The keys of the running members that are not surplus. */
function listNeeded({ gangState: gang, members }: ApplicationEntry): readonly string[] {
  if (gang === null) return [];
  const surplus = new Set(new GangLosses().listSurplus(gang));
  const needed = [...members.values()].filter((each) => isLive(each) && !surplus.has(each));
  return Object.freeze(needed.map(({ shape }) => shape.key).sort());
}

/** An update may raise one minimum and lower another. Growth spares what it has made surplus. */
function keepFormerMinimum(app: ApplicationEntry, former: readonly string[]): void {
  if (!app.gangState?.isGrowing) return;
  const needed = new Set(listNeeded(app));
  // Under a total, the new members themselves may make others surplus.
  const staysNeeded = !app.gangState.tree?.hasTotals && former.every((key) => needed.has(key));
  app.gangState.formerMinimum = staysNeeded ? undefined : former;
}

/** A gang cannot use a node that one ask has reserved, nor nodes planned for other domains. */
function endInvalidClaims(app: ApplicationEntry, isRegrouped: boolean): void {
  const { gangState: gang, members } = app;
  if (gang === null) return;
  if (gang.needsAllOrNothing || gang.scopes || gang.tree) {
    for (const { claim, shape } of members.values())
      if (claim !== null && closesNode(claim) && shape.requiredNode === null) endClaim(claim);
  }
  if (app.nominatedCount === 0) return;
  if (isRegrouped && gang.scopes !== undefined) return endNominations(members.values());
  // Those of a tree are checked after every change.
  const demand = gang.tree === undefined ? findGangDemand(app) : undefined;
  if (demand === undefined) return;
  const needed = new Set(demand.asks);
  endNominations([...members.values()].filter((member) => !needed.has(member)));
}
