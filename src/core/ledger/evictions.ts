import { groupBy } from "../base/group-by.js";
import type { Millis } from "../base/time.js";
import type { MemberEntry, QueueEntry } from "../index/entries.js";
import { touchQueue, type View } from "./view.js";

/** The span for which the evictions of a queue are counted. */
const minute: Millis = 60_000;

/** Whether allocations may all be told to go now; "later": at another time, "never": so many. */
export function mayGoNow(view: View, victims: readonly MemberEntry[]): "now" | "later" | "never" {
  if (!isWithin(view, victims, 0, () => 0)) return "never";
  const isNow = isWithin(view, victims, view.evicted, (leaf) => countAt(leaf, view.now));
  return isNow ? "now" : "later";
}

/** Those of a leaf who may be told to go now, as many as that are; the others have to wait. */
export function readyToGo(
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

function leftOf(bound: number, used: number): number {
  return bound === 0 ? Number.POSITIVE_INFINITY : Math.max(0, bound - used);
}

function isWithin(
  { profile }: View,
  victims: readonly MemberEntry[],
  before: number,
  beforeAt: (leaf: QueueEntry) => number,
): boolean {
  const { perCall, perQueueAndMinute } = profile.evictions;
  if (perCall > 0 && before + victims.length > perCall) return false;
  if (perQueueAndMinute === 0) return true;
  return [...groupBy(victims, ({ app }) => app.queue)].every(
    ([leaf, own]) => beforeAt(leaf) + own.length <= perQueueAndMinute,
  );
}

/**
 * Whether anybody may tell a member to go: it is placed, nobody has told it yet, and it does not
 * belong on its node alone. Source: C-220, C-224.
 */
export function mayBeEvicted({ place, released, shape }: MemberEntry): boolean {
  return (
    place === "allocated" &&
    released === null &&
    shape.requiredNode === null &&
    shape.preemptionPolicy.neverPreempt !== true
  );
}

/** Whether an allocation has run long enough to be told to go. */
export function hasRunEnough({ profile, now }: View, { placedAt }: MemberEntry): boolean {
  return now - placedAt >= profile.evictions.minimumRunMs;
}

/** Counts those who are told to go, as far as anything is bounded. */
export function countEvictions(view: View, victims: readonly MemberEntry[]): void {
  view.evicted += victims.length;
  if (view.profile.evictions.perQueueAndMinute === 0) return;
  for (const { app } of victims) {
    const { queue, partition } = app;
    const count = countAt(queue, view.now);
    const since = count === 0 ? view.now : (queue.evictions?.since ?? view.now);
    queue.evictions = { since, count: count + 1 };
    touchQueue(partition, queue);
  }
}

function countAt({ evictions }: QueueEntry, now: Millis): number {
  return evictions === null || now - evictions.since >= minute ? 0 : evictions.count;
}

/** Whether nothing counts against the eviction limits yet, in this call or in a leaf. */
export function isFirstEviction(view: View, leaf: QueueEntry): boolean {
  return view.evicted === 0 && countAt(leaf, view.now) === 0;
}
