// A window with `evict` ends the work that it excludes, so reservations treat its start as that
// work's limit. Otherwise a gang would wait for a job of 50 h that is evicted after 4, and backfill
// would fill its other nodes until then. The times follow from the members and the windows, and are
// not stored. They must agree with `enforceWindows`, which does the evicting.

import type { Millis } from "../base/time.js";
import { isLive } from "../index/asks/member-status.js";
import { TreeLosses } from "../index/asks/tree/tree-losses.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry } from "../index/entries.js";
import { excludes } from "../index/nodes/windows.js";
import { defaultRunTimeMs } from "../model/profile/reservation-times.js";
import { mayBeEvicted } from "./evictions.js";

/**
 * Tracks the members that an application loses at one time, to tell what each further loss takes
 * with it. For example, a gang with `disruption: gang` runs 5 workers and needs 4, and a window
 * closes the nodes of two. The first is surplus and goes alone, but the second takes the whole gang
 * with it.
 */
export class UnitLosses {
  private readonly tree: TreeLosses | undefined;
  private readonly lost = new Map<string | null, number>();

  constructor({ gangState }: ApplicationEntry) {
    this.tree = gangState?.tree && new TreeLosses(gangState.tree);
  }

  /** Lists what is evicted with a member: only itself, or the gang or group that needs it. */
  unitAround(member: MemberEntry): MemberEntry[] {
    const { gangState: gang, members } = member.app;
    const { taskGroupName: name } = member.shape;
    const group = gang?.tree?.find(name);
    const loss = group && this.tree?.findLoss(group);
    // A unit without a parent is the root of the tree, and so the whole gang.
    if (loss?.unit?.parent) return loss.unit.listLive();
    const lost = this.lost.get(name) ?? 0;
    // Without a tree, a gang that is evicted whole survives only while the member's task group has
    // surplus that the earlier losses have not used up.
    const isWhole = loss
      ? loss.unit
      : gang?.disruption === "gang" && gang.keepsMinimum && gang.surplusOf(name) <= lost;
    return isWhole ? [...members.values()].filter(isLive) : [member];
  }

  add(member: MemberEntry): void {
    const { taskGroupName: name } = member.shape;
    this.lost.set(name, (this.lost.get(name) ?? 0) + 1);
    this.tree?.count(member, 1);
  }
}

/** Updates `evictsAt` in the applications whose members or windows have changed. */
export function forecastEvictions({ ends }: PartitionEntry, now: Millis): void {
  if (ends.unchecked.size === 0) return;
  const apps = new Set<ApplicationEntry>();
  // If a window is expected to hit an application (`exposed`), any change in it matters, even on a
  // node without windows: it may alter the gang's surplus, and so what a window takes. Its times
  // must also be cleared once the window is gone.
  for (const member of ends.unchecked)
    if (ends.exposed.has(member.app) || Number.isFinite(closesAt(member, now)))
      apps.add(member.app);
  ends.unchecked.clear();
  for (const app of apps) if (!app.isRemoved) forecastApplication(app, now);
}

/** Sets `evictsAt` of each member to when a window evicts it, alone or with its gang or group. */
function forecastApplication(app: ApplicationEntry, now: Millis): void {
  const { ends, nodeIndex, reservations } = app.partition;
  // A member that is present with the time undefined belongs to a unit that the window cannot
  // evict.
  const times = new Map<MemberEntry, Millis | undefined>();
  // The earliest window comes first, because a member keeps the first time that it gets. Members of
  // one time go oldest first, as in `enforceWindows`.
  const exposed = [...app.members.values()]
    .map((member) => ({ member, at: closesAt(member, now) }))
    .filter(({ at }) => Number.isFinite(at))
    .sort((a, b) => a.at - b.at || a.member.order - b.member.order);
  if (exposed.length > 0) ends.exposed.add(app);
  else ends.exposed.delete(app);
  // Losses do not add up over time, because a gang may regain its surplus between two windows.
  for (const [at, together] of Map.groupBy(exposed, ({ at }) => at)) {
    const losses = new UnitLosses(app);
    for (const { member } of together) {
      // A member that went or was spared with an earlier unit takes nothing more with it.
      const unit = times.has(member) ? [] : losses.unitAround(member);
      // A unit with a member that may not be evicted is spared whole, and is no loss.
      const evictsAt = unit.every(mayBeEvicted) ? at : undefined;
      for (const each of unit.filter((each) => times.get(each) === undefined)) {
        times.set(each, evictsAt);
        if (evictsAt !== undefined) losses.add(each);
      }
    }
  }
  for (const member of app.members.values()) {
    if (member.evictsAt === times.get(member)) continue;
    const node = member.status === "allocated" ? member.node : null;
    if (node !== null) ends.count(member, -1);
    member.evictsAt = times.get(member);
    if (node === null) continue;
    ends.count(member, 1);
    nodeIndex.touch(node);
    reservations.invalidateAll();
  }
}

/**
 * Returns when a window evicts a member from its own node; Infinity: none is expected to. Work
 * without a limit will probably end before a distant window, so only one within the default run
 * time (24 hours) counts.
 */
function closesAt(member: MemberEntry, now: Millis): Millis {
  const { app, node, placedAt } = member;
  let first = Number.POSITIVE_INFINITY;
  if (node?.windows === undefined || !mayBeEvicted(member)) return first;
  const { runTimeLimitMs } = app.submission;
  // `excludes` needs the window to start before `until`. The added 1 ms makes the window count
  // already when the node's timer fires, exactly one default run time ahead (`setWindows`). A job
  // that reaches its limit just as the window starts is not evicted.
  const until =
    runTimeLimitMs === undefined
      ? now + defaultRunTimeMs(app.partition.profile.timing) + 1
      : placedAt + runTimeLimitMs;
  for (const window of node.windows)
    if (window.evict && excludes(window, app.queue.path, { from: now, until }))
      first = Math.min(first, window.startAt);
  return first;
}
