// A window with `evict` ends the work that it excludes, so reservations treat its start as that
// work's limit. Otherwise a gang would wait for a job of 50 h that is evicted after 4, and backfill
// would fill its other nodes until then. The times follow from the members and the windows, and are
// not stored. Source: K-13, K-14.

import type { Millis } from "../base/time.js";
import { isLive } from "../index/asks/member-status.js";
import { TreeLosses } from "../index/asks/tree/tree-losses.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry } from "../index/entries.js";
import { excludes } from "../index/nodes/windows.js";
import { defaultRunTimeMs } from "../model/profile/reservation-times.js";
import { mayBeEvicted } from "./evictions.js";

/** A member, or the gang or group that cannot run without it. */
export function unitAround(member: MemberEntry): MemberEntry[] {
  const { gangState: gang, members } = member.app;
  const { taskGroupName } = member.shape;
  const group = gang?.tree?.find(taskGroupName);
  const loss = gang?.tree && group && new TreeLosses(gang.tree).findLoss(group);
  if (loss?.unit?.parent) return loss.unit.listLive();
  const isWhole = loss
    ? loss.unit
    : gang?.disruption === "gang" && gang.keepsMinimum && gang.surplusOf(taskGroupName) <= 0;
  return isWhole ? [...members.values()].filter(isLive) : [member];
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

function forecastApplication(app: ApplicationEntry, now: Millis): void {
  const { ends, nodeIndex, reservations } = app.partition;
  const times = new Map<MemberEntry, Millis | undefined>();
  const exposed = [...app.members.values()]
    .map((member) => ({ member, at: closesAt(member, now) }))
    .filter(({ at }) => Number.isFinite(at))
    .sort((a, b) => a.at - b.at || a.member.order - b.member.order);
  ends.exposed[exposed.length > 0 ? "add" : "delete"](app);
  for (const { member, at } of exposed) {
    const unit = times.has(member) ? [] : unitAround(member);
    const evictsAt = unit.every(mayBeEvicted) ? at : undefined;
    for (const each of unit) times.set(each, times.get(each) ?? evictsAt);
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
 * When a window evicts a member from its own node; infinite: none is expected to. Work without a
 * limit will probably end before a distant window, so only one within 24 hours counts.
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
