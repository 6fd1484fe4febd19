import { ascending } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import { courseOf, usesStartGate } from "../../index/course.js";
import type { Bundle, MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { askHostAgain, fileMoved } from "../../index/file-application.js";
import { Lookout, period } from "../../index/lookout.js";
import { type Held, type Hold, holds } from "../../ledger/holds.js";
import { noteRequest } from "../../ledger/notes.js";
import type { View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";
import type { SchedulerState } from "../../model/state.js";
import { tallyRefusals } from "../member/tally-refusals.js";
import { termsOf } from "../member/terms.js";
import { findNode } from "./find-node.js";

/**
 * Records the blocked asks at the start of a call, so that events depend only on the two states.
 * Reuses the previous call's result if there is one. Source: C-232.
 */
export function noteHeld(view: View): void {
  const { index, state, partitions } = view;
  const known = index.lookouts.get(state);
  view.lookout = known ?? new Lookout();
  if (known !== undefined) return;
  const { now } = refreshTracked(view.lookout, partitions, leavesOf(partitions));
  for (const key of findHeld(now).keys()) view.lookout.held.add(key);
  index.lookouts.set(state, view.lookout);
}

/** Emits the unblocked event for an ask that is about to be placed. */
export function noteGoingOn(view: View, ask: MemberEntry): void {
  const { held } = view.lookout ?? {};
  if (held === undefined || held.size === 0) return;
  for (const hold of holds) {
    if (held.delete(keyOf(hold, ask))) hold.tell(view, ask, false);
  }
}

/**
 * Emits events for asks that became unblocked, blocked or filtered out.
 *
 * @param before  the state at the start of the call
 */
export function noteWaiting(view: View, before: SchedulerState): void {
  const { partitions, index, lookout } = view;
  if (lookout === null) return;
  // A reload rebuilds all entries.
  const isKept = index.lookouts.delete(before);
  const gone = isKept ? [] : lookout.clear();
  const leaves = isKept ? lookout.findChanged(partitions) : leavesOf(partitions);
  const { known, now } = refreshTracked(lookout, partitions, leaves);
  reportBlocked(view, lookout.held, inTurn([...gone, ...known]), findHeld(now));
  const due = new Set([...now, ...lookout.findDue(before.now, view.now)]);
  for (const ask of inTurn(due)) if (isDue(ask, before, view.now)) noteRefusals(view, ask);
}

/** @param reported the blocks that were already reported; updated in place */
function reportBlocked(
  view: View,
  reported: Set<string>,
  known: readonly MemberEntry[],
  held: ReadonlyMap<string, Held>,
): void {
  for (const old of known) {
    for (const hold of holds) {
      const key = keyOf(hold, old);
      if (held.has(key) || !reported.delete(key)) continue;
      const ask = findAgain(view, old);
      if (ask !== undefined && !hold.isHeld(ask)) hold.tell(view, ask, false);
    }
  }
  for (const [key, { hold, ask }] of held) {
    if (!reported.has(key)) hold.tell(view, ask, true);
    reported.add(key);
  }
}

/** Rescans leaves and returns the asks tracked there before and now. */
function refreshTracked(
  lookout: Lookout,
  partitions: readonly PartitionEntry[],
  leaves: Iterable<QueueEntry>,
): { readonly known: readonly MemberEntry[]; readonly now: readonly MemberEntry[] } {
  for (const partition of partitions) {
    // Cached filter results from earlier calls must not affect events.
    askHostAgain(partition);
    fileMoved(partition);
  }
  const known: MemberEntry[] = [];
  const now: MemberEntry[] = [];
  for (const leaf of leaves) {
    const first = firstIn(leaf);
    known.push(...lookout.replace(leaf, first));
    now.push(...first.values());
  }
  return { known, now: inTurn(now) };
}

/** The first eligible ask of each class in a leaf. */
function firstIn(leaf: QueueEntry): ReadonlyMap<string, MemberEntry> {
  const byKind = new Map<string, Bundle>();
  for (const { bundles } of leaf.lines.values()) {
    const { first: bundle } = bundles;
    if (bundle === undefined || !isTried(bundle)) continue;
    const { app, size, requiredNode } = bundle;
    const need =
      courseOf(bundle) === "gang"
        ? `gang ${app.gangState?.demand.key}`
        : `${size.key} on ${requiredNode}`;
    const kind = `${need} ${app.stance} ${app.payer}`;
    const known = byKind.get(kind);
    if (known === undefined || leaf.order(bundle, known) < 0) byKind.set(kind, bundle);
  }
  const first = new Map<string, MemberEntry>();
  for (const [kind, { asks }] of byKind) if (asks.first !== undefined) first.set(kind, asks.first);
  return first;
}

function isTried(bundle: Bundle): boolean {
  const course = courseOf(bundle);
  if (bundle.app.partition.state === "Stopped") return false;
  return (
    course === "placement" ||
    course === "claim" ||
    (course === "gang" && !usesStartGate(bundle.app))
  );
}

function* leavesOf(partitions: readonly PartitionEntry[]): Generator<QueueEntry> {
  for (const { queues } of partitions) yield* queues.values();
}

/** In the order of their arrival. */
function inTurn(asks: Iterable<MemberEntry>): readonly MemberEntry[] {
  return [...asks].sort(ascending(({ shape }) => shape.arrival));
}

function findHeld(first: readonly MemberEntry[]): ReadonlyMap<string, Held> {
  const held = new Map<string, Held>();
  for (const ask of first) {
    for (const hold of holds) {
      const key = keyOf(hold, ask);
      if (!held.has(key) && hold.isHeld(ask)) held.set(key, { hold, ask });
    }
  }
  return held;
}

/** Applications and asks share one number sequence. */
function keyOf({ of, name }: Hold, { app, shape }: MemberEntry): string {
  return `${of === "ask" ? shape.arrival : app.submission.sequence} ${name}`;
}

/** Finds the same ask after a reload rebuilt the entries, if it is still pending. */
function findAgain(view: View, { app, shape }: MemberEntry): MemberEntry | undefined {
  const { applications } = findPartition(view, app.partition.name) ?? app.partition;
  const ask = applications.get(app.submission.id)?.members.get(shape.key);
  return ask?.shape === shape && ask.place === "pending" ? ask : undefined;
}

/** Whether an ask is new, or has entered a new reporting period since the last call. */
function isDue({ shape }: MemberEntry, before: SchedulerState, now: Millis): boolean {
  const periodAt = (at: Millis) => Math.floor((at - shape.createdAt) / period);
  return shape.arrival > before.sequence || periodAt(now) > periodAt(before.now);
}

/** Source: C-56. */
function noteRefusals(view: View, ask: MemberEntry): void {
  const { predicate, conditionsOf } = view.host;
  if (predicate === undefined && conditionsOf === undefined) return;
  const node = findNode(ask, termsOf(view, ask));
  if (!("at" in node) || node.at !== "host") return;
  const refusals = [...tallyRefusals(view, ask)].sort(ascending(({ reason }) => reason));
  const reasons = refusals.map(({ reason, nodes }) => `${reason} (${nodes}x); `).join("");
  noteRequest(ask, `Unschedulable request '${ask.shape.key}': ${reasons}`);
}
