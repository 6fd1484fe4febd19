// A window is a time in which a node is closed. One with `evict` ends the work that it excludes, so
// reservations treat its start as that work's limit. Otherwise a gang would wait for a job of 50 h
// that is evicted after 4, and backfill would fill its other nodes until then. The times follow
// from the members and the windows, and are not stored.

import type { Millis } from "../base/time.js";
import { isLive } from "../index/asks/member-status.js";
import { TreeLosses } from "../index/asks/tree/tree-losses.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry } from "../index/entries.js";
import { excludes } from "../index/nodes/windows.js";
import { defaultRunTimeMs } from "../model/profile/reservation-times.js";
import { mayBeEvicted } from "./evictions.js";

/**
 * Tracks the members that an application loses at one time, to tell what each further loss takes
 * with it. Each loss leaves fewer members above the gang's minimum for the next.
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
    if (loss?.unit?.parent) return loss.unit.listLive();
    const lost = this.lost.get(name) ?? 0;
    const isWhole = loss
      ? loss.unit
      : gang?.disruption === "gang" && gang.keepsMinimum && gang.surplusOf(name) <= lost;
    return isWhole ? [...members.values()].filter(isLive) : [member];
  }

  /** Counts a member as lost. */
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
  for (const member of ends.unchecked)
    if (ends.exposed.has(member.app) || Number.isFinite(closesAt(member, now)))
      apps.add(member.app);
  ends.unchecked.clear();
  for (const app of apps) if (!app.isRemoved) forecastApplication(app, now);
}

/** Sets `evictsAt` of each member to when a window evicts it, alone or with its gang or group. */
function forecastApplication(app: ApplicationEntry, now: Millis): void {
  const { ends, nodeIndex, reservations } = app.partition;
  const times = new Map<MemberEntry, Millis | undefined>();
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
      const unit = times.has(member) ? [] : losses.unitAround(member);
      // A unit with a member that may not be evicted is spared whole.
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
  const until =
    runTimeLimitMs === undefined
      ? now + defaultRunTimeMs(app.partition.profile.timing) + 1
      : placedAt + runTimeLimitMs;
  for (const window of node.windows)
    if (window.evict && excludes(window, app.queue.path, { from: now, until }))
      first = Math.min(first, window.startAt);
  return first;
}
