// Decides which members may be victims of preemption, and when. A member may be protected always,
// as by `neverPreempt`, or during a minimum run time. Two limits also bound how fast victims are
// evicted: `perCall` counts those of one call of `advance`, and `perQueueAndMinute` those of one
// leaf queue.
//
// A leaf's minute begins with its first eviction. For example, a leaf may lose 10 members a minute,
// and has lost 8 since 12:00:20. For 2 more victims, `whenEvictable` answers `now`. For 5 it
// answers `later`, which is from 12:01:20 on, and for 11 `never`.

import type { Millis } from "../base/time.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../index/entries.js";
import { markQueueDirty, type View } from "./view.js";

const minute: Millis = 60_000;

/** Whether the eviction limits allow these victims now, later or never. */
export function whenEvictable(
  view: View,
  victims: readonly MemberEntry[],
): "now" | "later" | "never" {
  // Waiting resets both counts to 0.
  if (!isWithin(view, victims, 0, () => 0)) return "never";
  const isNow = isWithin(view, victims, view.evicted, (leaf) => countAt(leaf, view.now));
  return isNow ? "now" : "later";
}

/** Those of a leaf's victims that have had their minimum run time; as many as the limits allow. */
export function evictableNow(
  view: View,
  leaf: QueueEntry,
  victims: readonly MemberEntry[],
): readonly MemberEntry[] {
  const { perCall, perQueueAndMinute } = view.profile.evictions;
  const left = Math.min(
    leftOf(perCall, view.evicted),
    leftOf(perQueueAndMinute, countAt(leaf, view.now)),
  );
  return victims.filter((victim) => hasRunEnough(view, victim)).slice(0, left);
}

/** How many more victims a limit allows. A limit of 0 means that there is none. */
function leftOf(bound: number, used: number): number {
  return bound === 0 ? Number.POSITIVE_INFINITY : Math.max(0, bound - used);
}

/**
 * Whether victims stay within the eviction limits.
 *
 * @param before  how many victims this call has had already
 * @param beforeAt  how many a leaf has had already in its present minute
 */
function isWithin(
  { profile }: View,
  victims: readonly MemberEntry[],
  before: number,
  beforeAt: (leaf: QueueEntry) => number,
): boolean {
  const { perCall, perQueueAndMinute } = profile.evictions;
  if (perCall > 0 && before + victims.length > perCall) return false;
  if (perQueueAndMinute === 0) return true;
  return [...Map.groupBy(victims, ({ app }) => app.queue)].every(
    ([leaf, own]) => beforeAt(leaf) + own.length <= perQueueAndMinute,
  );
}

/**
 * Whether an allocation may be a victim. One that is tied to its node, like a pod of a DaemonSet,
 * may not.
 */
export function mayBeEvicted({ status, released, shape }: MemberEntry): boolean {
  return (
    status === "allocated" &&
    released === null &&
    shape.requiredNode === null &&
    shape.preemptionPolicy.neverPreempt !== true
  );
}

/** Whether an allocation has run for `minimumRunMs`. */
export function hasRunEnough(view: View, member: MemberEntry): boolean {
  return protectedUntil(member) <= view.now;
}

/**
 * When the minimum run time of a member ends; 0 if it is not protected at all.
 */
export function protectedUntil({ app, placedAt, status }: MemberEntry): Millis {
  const runMs = minimumRunOf(app);
  if (runMs === 0) return 0;
  // A gang with `disruption: "gang"` is evicted whole, so its time counts from the gang's start.
  // Otherwise each replaced member would protect the whole gang anew.
  const wholeGang = app.gangState?.disruption === "gang" ? app.gangState : undefined;
  // A held place has not started, and so is not protected.
  const startedAt = wholeGang?.startedAt ?? (status === "held" ? null : placedAt);
  return startedAt === null ? 0 : startedAt + runMs;
}

/** How long the work of an application runs before it can be preempted. */
export function minimumRunOf({
  queue,
  partition,
}: Pick<ApplicationEntry, "queue" | "partition">): Millis {
  return queue.settings.minimumRunMs ?? partition.profile.evictions.minimumRunMs;
}

/** Counts victims against the eviction limits. */
export function countEvictions(view: View, victims: readonly MemberEntry[]): void {
  view.evicted += victims.length;
  if (view.profile.evictions.perQueueAndMinute === 0) return;
  for (const { app } of victims) {
    const { queue, partition } = app;
    const count = countAt(queue, view.now);
    const since = count === 0 ? view.now : (queue.evictions?.since ?? view.now);
    queue.evictions = { since, count: count + 1 };
    markQueueDirty(partition, queue);
  }
}

/** How many victims count against a leaf's limit per minute at a time. */
function countAt(leaf: QueueEntry, now: Millis): number {
  return now < evictionWindowEndOf(leaf) ? (leaf.evictions?.count ?? 0) : 0;
}

/** When the evictions so far stop counting against the limit of a leaf; 0 if there were none. */
export function evictionWindowEndOf({ evictions }: QueueEntry): Millis {
  return evictions === null ? 0 : evictions.since + minute;
}

/** Whether nothing counts against the eviction limits yet, in this call or in a leaf. */
export function isFirstEviction(view: View, leaf: QueueEntry): boolean {
  const countsCall = view.profile.evictions.perCall > 0;
  return !(countsCall && view.evicted > 0) && countAt(leaf, view.now) === 0;
}

/** The victims that have a pod to stop. Held places end at once, and count against no limit. */
export function allocationsIn(victims: readonly MemberEntry[]): MemberEntry[] {
  return victims.filter(({ status }) => status === "allocated");
}

/** Like `mayBeEvicted`, but also true for a held place that is not marked `neverPreempt`. */
export function mayBeReclaimed(member: MemberEntry): boolean {
  return member.status === "held"
    ? member.shape.preemptionPolicy.neverPreempt !== true
    : mayBeEvicted(member);
}
