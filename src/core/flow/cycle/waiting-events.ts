// Emits the monitoring events that say why asks wait. No decision depends on them.
//
// - A *block* is a quota, a user or group limit, or a lack of application slots that keeps an ask
//   from starting. One event is emitted when it begins, and one when it ends.
// - If nodes have room for an ask but the caller's node filters refuse them all, an event lists the
//   reasons. It is repeated at most once in each period of 15 s.
//
// A backlog may be large, so only one *representative* of each kind of ask in a leaf queue is
// tracked. For example, if 1,000 equal asks exceed a quota, only the first gets an event. A
// `BlockTracker` carries the representatives and the reported blocks from call to call.

import { ascending } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import { eligibilityOf, gangDemandOf, usesStartGate } from "../../index/asks/eligibility.js";
import { reindexMarked, requeueFiltered } from "../../index/asks/reindex.js";
import type { AskSet, MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { BlockTracker, period } from "../../index/waiting/block-tracker.js";
import { emitRequestEvent } from "../../ledger/member-events.js";
import { type BlockedAsk, type QuotaBlock, quotaBlocks } from "../../ledger/quota-blocks.js";
import type { View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";
import type { SchedulerState } from "../../model/state.js";
import { nodeFilterOf } from "../member/node-filter.js";
import { tallyRefusals } from "../member/tally-refusals.js";

const blockHasBegun = true;
const blockHasEnded = false;

/**
 * Returns the tracker with the blocks that exist at the start of a call. If the previous call left
 * none, it is built from the state, so that events depend only on the old and the new state.
 */
export function trackBlockedAsks(view: View): BlockTracker {
  const { index, state, partitions } = view;
  const known = index.blockTrackers.get(state);
  view.tracker = known ?? new BlockTracker();
  if (known !== undefined) return known;
  const { current } = refreshTracked(view.tracker, partitions, allQueuesOf(partitions));
  for (const key of findBlocked(current).keys()) view.tracker.blocked.add(key);
  index.blockTrackers.set(state, view.tracker);
  return view.tracker;
}

/** Reports the end of each reported block of an ask that is about to be placed. */
export function emitUnblockedEvent(view: View, ask: MemberEntry): void {
  const { blocked } = view.tracker ?? {};
  if (blocked === undefined || blocked.size === 0) return;
  for (const block of quotaBlocks) {
    if (blocked.delete(keyOf(block, ask))) block.emit(view, ask, blockHasEnded);
  }
}

/**
 * Emits the events for asks that became unblocked, blocked or filtered out during a call.
 *
 * @param before  the state at the start of the call
 */
export function emitWaitingEvents(view: View, tracker: BlockTracker, before: SchedulerState): void {
  const { partitions, index } = view;
  // Unfile the tracker from the old state, because it is about to change. `delete` returns false if
  // this call has reloaded the configuration, which builds a new index without it.
  const isIndexKept = index.blockTrackers.delete(before);
  // A reload may have changed any queue, so all representatives are then `cleared` and chosen anew.
  const cleared = isIndexKept ? [] : tracker.clear();
  const leaves = isIndexKept ? tracker.findChanged(partitions) : allQueuesOf(partitions);
  const { previous, current } = refreshTracked(tracker, partitions, leaves);
  const former = inArrivalOrder([...cleared, ...previous]);
  reportBlocked(view, tracker.blocked, former, findBlocked(current));
  if (view.host.predicate === undefined && view.host.conditionsOf === undefined) return;
  const due = new Set([...current, ...tracker.findDue(before.now, view.now)]);
  for (const ask of inArrivalOrder(due))
    if (isDue(ask, before, view.now)) emitRefusalEvents(view, ask);
}

/**
 * Emits an event for each block that has ended, and then for each that has begun.
 *
 * @param reported  the keys of the blocks that were already reported; updated in place
 * @param previous  the former representatives of the queues that were read again
 * @param blockedNow  the blocks of their present representatives, by key
 */
function reportBlocked(
  view: View,
  reported: Set<string>,
  previous: readonly MemberEntry[],
  blockedNow: ReadonlyMap<string, BlockedAsk>,
): void {
  for (const old of previous) {
    for (const block of quotaBlocks) {
      const key = keyOf(block, old);
      if (blockedNow.has(key) || !reported.has(key)) continue;
      reported.delete(key);
      // An ask that has gone, or is still blocked but no longer a representative, gets no event.
      const ask = findAgain(view, old);
      if (ask !== undefined && !block.isBlocked(ask)) block.emit(view, ask, blockHasEnded);
    }
  }
  for (const [key, { block, ask }] of blockedNow) {
    if (!reported.has(key)) block.emit(view, ask, blockHasBegun);
    reported.add(key);
  }
}

function refreshTracked(
  tracker: BlockTracker,
  partitions: readonly PartitionEntry[],
  leaves: Iterable<QueueEntry>,
): { readonly previous: readonly MemberEntry[]; readonly current: readonly MemberEntry[] } {
  for (const partition of partitions) {
    // Asks that a node filter has refused were set aside. Sort them back among the others, because
    // cached filter results from earlier calls must not affect events.
    requeueFiltered(partition);
    reindexMarked(partition);
  }
  const previous: MemberEntry[] = [];
  const current: MemberEntry[] = [];
  for (const leaf of leaves) {
    const first = findRepresentatives(leaf);
    previous.push(...tracker.replace(leaf, first));
    current.push(...first.values());
  }
  return { previous, current: inArrivalOrder(current) };
}

/**
 * Returns, for each kind of ask in a leaf queue, the first in scheduling order. Asks are of one
 * kind if they need the same, and their applications are in the same condition under the same
 * limits.
 */
function findRepresentatives(leaf: QueueEntry): ReadonlyMap<string, MemberEntry> {
  const byKind = new Map<string, AskSet>();
  // Several classes may be of one kind, for example if only their node filters differ.
  for (const { askSets } of leaf.askClasses.values()) {
    const { first: askSet } = askSets;
    if (askSet === undefined || !isEligible(askSet)) continue;
    const { app, size, requiredNode } = askSet;
    const need =
      eligibilityOf(askSet) === "gang"
        ? `gang ${gangDemandOf(askSet).key}`
        : `${size.key} on ${requiredNode}`;
    const kind = `${need} ${app.eligibilityFlags} ${app.limitKey}`;
    const known = byKind.get(kind);
    if (known === undefined || leaf.order(askSet, known) < 0) byKind.set(kind, askSet);
  }
  const first = new Map<string, MemberEntry>();
  for (const [kind, { asks }] of byKind) if (asks.first !== undefined) first.set(kind, asks.first);
  return first;
}

/**
 * Whether the scheduler would check these asks against their quotas. It does not for asks that wait
 * for their own application, in a stopped partition, or for the admission of their gang.
 */
function isEligible(askSet: AskSet): boolean {
  const eligibility = eligibilityOf(askSet);
  if (askSet.app.partition.state === "Stopped") return false;
  return (
    eligibility === "placement" ||
    eligibility === "claim" ||
    (eligibility === "gang" && !usesStartGate(askSet.app))
  );
}

function* allQueuesOf(partitions: readonly PartitionEntry[]): Generator<QueueEntry> {
  for (const { queues } of partitions) yield* queues.values();
}

function inArrivalOrder(asks: Iterable<MemberEntry>): readonly MemberEntry[] {
  return [...asks].sort(ascending(({ shape }) => shape.arrival));
}

/** The blocks that apply to these asks now, by key. The first ask of a key stands for it. */
function findBlocked(asks: readonly MemberEntry[]): ReadonlyMap<string, BlockedAsk> {
  const blockedNow = new Map<string, BlockedAsk>();
  for (const ask of asks) {
    for (const block of quotaBlocks) {
      const key = keyOf(block, ask);
      if (!blockedNow.has(key) && block.isBlocked(ask)) blockedNow.set(key, { block, ask });
    }
  }
  return blockedNow;
}

/**
 * Identifies a block of one ask, or of a whole application. The keys cannot collide, because asks
 * and applications are numbered from one sequence.
 */
function keyOf({ of, name }: QuotaBlock, { app, shape }: MemberEntry): string {
  return `${of === "ask" ? shape.arrival : app.submission.sequence} ${name}`;
}

/** Finds the same ask after a reload rebuilt the entries, if it is still pending. */
function findAgain(view: View, { app, shape }: MemberEntry): MemberEntry | undefined {
  // A reload keeps each ask's `shape` object, so a new ask that reuses the key has another one.
  const { applications } = findPartition(view, app.partition.name) ?? app.partition;
  const ask = applications.get(app.submission.id)?.members.get(shape.key);
  return ask?.shape === shape && ask.status === "pending" ? ask : undefined;
}

/** Whether an ask is new, or has entered a new reporting period since the last call. */
function isDue({ shape }: MemberEntry, before: SchedulerState, now: Millis): boolean {
  const periodAt = (at: Millis) => Math.floor((at - shape.createdAt) / period);
  return shape.arrival > before.sequence || periodAt(now) > periodAt(before.now);
}

function emitRefusalEvents(view: View, ask: MemberEntry): void {
  const { nodeIndex } = ask.app.partition;
  if (!nodeIndex.holds(ask.size, 1)) return;
  const { refuse } = nodeFilterOf(view, ask);
  if (nodeIndex.anyFit(ask.size, (node) => refuse(node) === undefined)) return;
  const refusals = [...tallyRefusals(view, ask)].sort(ascending(({ reason }) => reason));
  const reasons = refusals.map(({ reason, nodes }) => `${reason} (${nodes}x); `).join("");
  emitRequestEvent(ask, `Unschedulable request '${ask.shape.key}': ${reasons}`);
}
