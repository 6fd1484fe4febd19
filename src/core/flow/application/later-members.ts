// A gang can be admitted for members that ask only after its start: by `minResources`, or by
// placeholders that turn out to be too small. Such a member joins the minimum of its task group, so
// the rules of repair put it before other work. With a total of 9 cores and a driver of 1, the first
// two executors of 4 join, and a third is surplus. Members that never ask degrade nothing.
// Source: B-05.

import { ascending } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { GangState } from "../../index/asks/gang-state.js";
import { isLive } from "../../index/asks/member-status.js";
import { selectionOrder } from "../../index/asks/rank-order.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { addTo, isWithin, newAmounts, type Sum } from "../../model/resources/amounts.js";
import { fits } from "../../model/resources/resources.js";

/** Adds the members for which a gang was admitted to its minimum, running ones first. */
export function admitLaterMembers(view: View, app: ApplicationEntry, gang: GangState): void {
  const total = findAdmittedTotal(app, gang);
  if (total === undefined) return;
  const all = [...app.members.values()];
  const live = all.filter(isLive).sort(ascending(({ order }) => order));
  const pending = all.filter(isNewMember).sort(selectionOrder);
  const used = newAmounts();
  const counts = new Map<string | null, number>();
  const surplus: MemberEntry[] = [];
  for (const member of [...live, ...pending]) {
    const { taskGroupName: name } = member.shape;
    const count = counts.get(name) ?? 0;
    counts.set(name, count + 1);
    if (count < gang.minimumOf(name)) addTo(used, admittedSizeOf(view, member));
    else if (!member.shape.originator || !app.submission.gang) surplus.push(member);
  }
  for (const member of surplus) {
    const [name, size] = [member.shape.taskGroupName, admittedSizeOf(view, member)];
    const mayJoin =
      app.submission.gang || outgrowsPlaceholder(member, live[0]?.placedAt ?? view.now);
    if (!mayJoin || !isWithin(total, used, size)) continue;
    addTo(used, size);
    gang.setMinimum(name, gang.minimumOf(name) + 1);
  }
}

/** Returns to the declared minimums. A leader that starts again has no workers yet. */
export function dropLaterMembers({ gangState: gang, submission }: ApplicationEntry): void {
  if (!gang?.minResources.types.length) return;
  for (const { name, minMember } of submission.gang?.taskGroups ?? [])
    if (gang.minimumOf(name) > minMember) gang.setMinimum(name, minMember);
}

/**
 * Undefined: no member can join. `minResources` is checked only in sum, so with `disruption: gang`
 * a worker that fits on no node would have its leader released and started again without end.
 */
function findAdmittedTotal(app: ApplicationEntry, gang: GangState): Sum | undefined {
  if (!gang.keepsMinimum || gang.isDeclaredTree || app.life.timedOut) return undefined;
  if (app.submission.gang === undefined) {
    const hasUnused = [...app.groups.values()].some(
      (each) => gang.minimumOf(each.name) < each.count,
    );
    return app.life.started && hasUnused ? app.wholeGang : undefined;
  }
  const { live, disruption, minResources } = gang;
  return live > 0 && disruption === "member" && minResources.types.length > 0
    ? minResources
    : undefined;
}

/** Whether an ask adds a member, instead of replacing a placeholder. */
function isNewMember({ app, status, shape }: MemberEntry): boolean {
  return status === "pending" && !app.groups.get(shape.taskGroupName ?? "")?.free.size;
}

/** A member counts with the size of its placeholder, if its task group has had any. */
function admittedSizeOf({ names }: View, { app, shape, size }: MemberEntry): Sum {
  const group = app.groups.get(shape.taskGroupName ?? "");
  return group === undefined ? size : names.sizeOf(group.minResource);
}

/** Whether it is too large for a placeholder that would still have been waiting for it. */
function outgrowsPlaceholder({ app, shape, size }: MemberEntry, startedAt: Millis): boolean {
  const group = app.groups.get(shape.taskGroupName ?? "");
  return (
    group !== undefined &&
    !fits(group.minResource, size.resources) &&
    shape.createdAt < startedAt + app.submission.placeholderTimeoutMs
  );
}
