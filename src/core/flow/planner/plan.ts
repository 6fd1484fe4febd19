// The entry point of the planner, which finds nodes on which the asks of a demand fit together.
// Starts, reservations and preemption all use this planner, so that they cannot disagree.
//
// - It counts slots. Too few prove a failure.
// - If the gang has a topology request, it chooses domains such as racks (`place-cohort.ts`).
// - It packs by first fit, the largest members first (`pack.ts`).
// - It backtracks, but only for tight or constrained demands (`search.ts`).
//
// First fit costs one node search per member, and `tuning.ts` bounds the rest. See
// docs/internals/planner.md.

import type { Demand } from "../../index/asks/demand.js";
import type { NodeEntry } from "../../index/entries.js";
import { type NodePool, slotsOn } from "../../index/nodes/node-pool.js";
import { isClosed } from "../../index/nodes/windows.js";
import { neverRequeue, type RequeueHint } from "../../index/waiting/wait-list.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Sum } from "../../model/resources/amounts.js";
import { anyOf, hasHostFilter, nodeFilterOf } from "../member/node-filter.js";
import { spanOf } from "../member/open-nodes.js";
import { remainderFits, withAssumedMembers } from "./assumed-members.js";
import { cohortOf } from "./cohort.js";
import { pack, packMixed, packOnePerNode } from "./pack.js";
import { Packing, type Placement, type PlanOptions } from "./packing.js";
import { placeCohort } from "./place-cohort.js";
import { maxShapes } from "./tuning.js";

/**
 * Why the planner found no placement, which tells the caller what change is worth a retry.
 * `isExhausted` means that the search gave up, so that the failure proves nothing. A failure at
 * `host` may miss a placement even without that mark: see `searchPlacement`.
 */
export type PlanFailure =
  /** Too few members of this size fit. */
  | { readonly at: "nodes"; readonly size: Sum }
  /** The members fit one by one, but not together; or the search ran out of steps. */
  | { readonly at: "order"; readonly isExhausted?: boolean }
  /** Filters or windows refused nodes with free capacity. The hint says which starts may help. */
  | { readonly at: "host"; readonly requeueHint: RequeueHint; readonly isExhausted?: boolean };

/**
 * Finds a node for each ask of a demand, or the reason why it cannot. It plans in the state that
 * the transaction shows, and leaves that unchanged. Callers differ only in their options, and in
 * what they have removed in the transaction, such as victims. Quotas are not checked.
 */
export function planPlacement(
  view: View,
  transaction: Transaction,
  demand: Demand,
  options: PlanOptions = {},
): readonly Placement[] | PlanFailure {
  const whole = withAssumedMembers(demand);
  if (whole !== undefined) {
    const plan = planPlacement(view, transaction, whole, options);
    // An empty key marks an assumed member.
    return isPlan(plan) ? plan.filter(({ ask }) => ask.shape.key !== "") : plan;
  }
  const short = findShortBound(transaction.nodes, demand);
  if (short !== undefined) return short;
  // No start of another job is worth a retry, since none ends a window.
  if (!options.isHypothetical && lacksOpenNodes(view, transaction.nodes, demand))
    return { at: "host", requeueHint: neverRequeue, isExhausted: false };
  const { gangState } = demand.app;
  const packing = new Packing(view, transaction, options);
  const direct =
    view.shortcuts.onePerNode && isPlain(view, demand, options)
      ? packOnePerNode(packing, demand)
      : undefined;
  if (direct !== undefined)
    return direct.length === demand.asks.length ? direct : { at: "nodes", size: demand.first.size };
  const checkpoint = transaction.checkpoint();
  let isPlaced: boolean;
  if (gangState?.topologyKey) {
    const cohort = cohortOf(demand, !options.isHypothetical);
    isPlaced = placeCohort(packing, cohort, transaction.nodes.everywhere);
  } else if (isMixedOnly(view, demand, options)) isPlaced = packMixed(packing, demand);
  else isPlaced = pack(packing, demand.asks);
  const placements = [...packing.placements];
  const fitsWithRemainder =
    isPlaced && remainderFits(view, transaction, demand, options.isHypothetical);
  transaction.rollback(checkpoint);
  if (isPlaced) return fitsWithRemainder ? placements : { at: "order" };
  const { refusals, isExhausted } = packing;
  if (refusals.size > 0)
    return { at: "host", requeueHint: anyOf([...refusals.values()]), isExhausted };
  // After a failure at `nodes`, the caller retries only when more members of that size fit. That
  // could miss a chance in three cases, which therefore get `order`:
  // - The members have several sizes.
  // - The search gave up.
  // - The gang is anchored: its running members tie it to one topology domain.
  const isAnchored = Boolean(gangState?.topologyKey && gangState.live > 0);
  if (demand.bounds.length > 1 || isExhausted || isAnchored) return { at: "order", isExhausted };
  return { at: "nodes", size: demand.first.size };
}

/**
 * Whether counting proves that windows leave too few slots for a demand that starts now. Before a
 * maintenance window, many nodes stand idle because no job would end in time, and the search would
 * visit each of them for every waiting job. This is only a shortcut, so false is always safe.
 */
function lacksOpenNodes(view: View, nodes: NodePool<NodeEntry>, demand: Demand): boolean {
  const { app, asks, bounds } = demand;
  const { windows, nodes: all } = app.partition;
  // With few windows, the count would rarely prove anything. A quarter of the nodes is a rough
  // threshold, which affects only speed.
  if (windows.nodes.size * 4 <= all.size) return false;
  // A held place may be used right until a window starts, so the count below could be too low.
  if (app.heldPlaces !== null) return false;
  if (!view.shortcuts.openSlots) return false;
  // Say that the job starts at 10:00 (`from`), is predicted to end at 12:00 (`likelyUntil`), and
  // has a run-time limit at 18:00 (`until`).
  const span = view.span ?? spanOf(app, view.now);
  const { from, until, likelyUntil = until } = span;
  if (from !== view.now || !windows.startsBefore(until)) return false;
  // An ask that requires a node ignores windows.
  if (asks.some(({ shape }) => shape.requiredNode !== null)) return false;
  const closings = windows.listClosings(nodes.everywhere.nodes, app.queue.path, from);
  return bounds.some(({ size, count }) => {
    let slots = 0;
    for (const { node, closesAt } of closings) {
      // A node that closes before 12:00 is of no use, and the rest of the list closes even sooner.
      if (closesAt < likelyUntil || slots >= count) break;
      // A node that stays open until 18:00 is usable. One that closes at 15:00 is usable only if
      // its window may evict a job that overruns its prediction. `isClosed` is then false.
      if (closesAt >= until || !isClosed(node, app.queue.path, span)) slots += slotsOn(node, size);
    }
    return slots < count;
  });
}

/** Whether the asks of a demand are equal, and only capacity and the node order matter. */
function isPlain(view: View, demand: Demand, { preferred }: PlanOptions): boolean {
  const { app, asks, sizes, remainder } = demand;
  if (sizes.length > 1 || app.gangState?.topologyKey || remainder || preferred) return false;
  return !hasHostFilter(view) && asks.every(({ shape }) => shape.requiredNode === null);
}

/** Whether `packMixed` can decide a demand of several sizes by free capacity alone. */
function isMixedOnly(
  view: View,
  demand: Demand,
  { limitOn, isHypothetical }: PlanOptions,
): boolean {
  const { length } = demand.sizes;
  // `maxShapes` bounds the work for many sizes.
  if (length === 1 || length > maxShapes || limitOn !== undefined || isHypothetical) return false;
  return conditionsKeyOf(view, demand) === "";
}

/**
 * Returns a failure if the nodes have too few slots for one of a demand's bounds. Undefined does
 * not prove that the demand fits.
 */
export function findShortBound(
  nodes: NodePool<NodeEntry>,
  { bounds }: Demand,
): PlanFailure | undefined {
  for (const { size, count } of bounds) if (!nodes.holds(size, count)) return { at: "nodes", size };
  return undefined;
}

/**
 * Returns a key that is equal for demands whose asks have the same node filters. It is empty if
 * they have none, and undefined if a filter has no key, so that the demand can be compared with no
 * other.
 */
export function conditionsKeyOf(view: View, { asks }: Demand): string | undefined {
  if (!hasHostFilter(view)) return "";
  let text = "";
  let last = "";
  for (const [i, ask] of asks.entries()) {
    const { key } = nodeFilterOf(view, ask);
    if (key === undefined) return undefined;
    // Write a key only where it changes, with the index of that ask. The length shows where the key
    // ends, so that different lists cannot give the same text.
    if (key !== last) text += `${i} ${key.length} ${key}`;
    last = key;
  }
  return text;
}

/** Whether the planner succeeded. */
export function isPlan(
  outcome: readonly Placement[] | { readonly at: string },
): outcome is readonly Placement[] {
  return Array.isArray(outcome);
}

/** Whether the host's filter for a demand depends on what else runs, as anti-affinity does. */
export function dependsOnNeighbours(view: View, { asks }: Demand): boolean {
  return (
    view.host.conditionsOf !== undefined &&
    asks.some((ask) => !nodeFilterOf(view, ask).ignoresMembers)
  );
}

/** Whether the asks of a demand are alike, and what runs on one node has no bearing on another. */
export function isUniform(view: View, { asks, sizes, first }: Demand): boolean {
  if (sizes.length > 1) return false;
  const { key } = nodeFilterOf(view, first);
  return asks.every((ask) => {
    const filter = nodeFilterOf(view, ask);
    return filter.ignoresMembers && filter.key === key && ask.shape.requiredNode === null;
  });
}
