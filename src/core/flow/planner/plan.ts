// The planner finds nodes on which the asks of a demand fit together. Starts, reservations and
// preemption all ask it, so that they cannot disagree. It counts slots, chooses topology domains,
// packs by first fit, and backtracks only for tight or constrained demands: members of 4, 3 and 3
// GPUs fit nodes of 6 and 4 only if the 4 goes to the smaller node. It leaves the transaction
// unchanged, and an exhausted budget never proves a demand infeasible. First fit costs one node
// search per member; tuning.ts bounds the rest. See docs/internals/planner.md.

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

/** Why the planner found no placement. */
export type PlanFailure =
  /** Too few members of this size fit. */
  | { readonly at: "nodes"; readonly size: Sum }
  /** The members fit one by one, but not together; or the search ran out of steps. */
  | { readonly at: "order"; readonly isExhausted?: boolean }
  /** The host refused nodes with free capacity. */
  | { readonly at: "host"; readonly requeueHint: RequeueHint; readonly isExhausted?: boolean };

/**
 * The gang planner: a node for each ask of a demand, in the state that the transaction shows, which
 * it leaves unchanged. Start, repair, feasibility, reservation and preemption differ only in what
 * the transaction has removed, and in the options. Quotas are not checked. Source: B-10.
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
    return isPlan(plan) ? plan.filter(({ ask }) => ask.shape.key !== "") : plan;
  }
  const short = findShortBound(transaction.nodes, demand);
  if (short !== undefined) return short;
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
  const isWhole = isPlaced && remainderFits(view, transaction, demand, options.isHypothetical);
  transaction.rollback(checkpoint);
  if (isPlaced) return isWhole ? placements : { at: "order" };
  const { refusals, isExhausted } = packing;
  if (refusals.size > 0)
    return { at: "host", requeueHint: anyOf([...refusals.values()]), isExhausted };
  const isAnchored = Boolean(gangState?.topologyKey && gangState.live > 0);
  if (demand.bounds.length > 1 || isExhausted || isAnchored) return { at: "order", isExhausted };
  return { at: "nodes", size: demand.first.size };
}

/**
 * A proof by counting that windows leave too few slots. Nodes stand idle before a window, and the
 * search would visit each of them for every waiting job. It pays only where many nodes have one.
 */
function lacksOpenNodes(view: View, nodes: NodePool<NodeEntry>, demand: Demand): boolean {
  const { app, asks, bounds } = demand;
  const { windows, nodes: all } = app.partition;
  if (windows.nodes.size * 4 <= all.size || app.heldPlaces !== null) return false;
  if (!view.shortcuts.openSlots) return false;
  const span = view.span ?? spanOf(app, view.now);
  const { from, until, likelyUntil = until } = span;
  if (from !== view.now || !windows.startsBefore(until)) return false;
  if (asks.some(({ shape }) => shape.requiredNode !== null)) return false;
  const closings = windows.listClosings(nodes.everywhere.nodes, app.queue.path, from);
  return bounds.some(({ size, count }) => {
    let slots = 0;
    for (const { node, closesAt } of closings) {
      if (closesAt < likelyUntil || slots >= count) break;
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

/** Whether nothing but their different sizes makes it hard to place the asks of a demand. */
function isMixedOnly(
  view: View,
  demand: Demand,
  { limitOn, isHypothetical }: PlanOptions,
): boolean {
  const { length } = demand.sizes;
  if (length === 1 || length > maxShapes || limitOn !== undefined || isHypothetical) return false;
  return conditionsKeyOf(view, demand) === "";
}

/** A proof by counting that a demand does not fit. */
export function findShortBound(
  nodes: NodePool<NodeEntry>,
  { bounds }: Demand,
): PlanFailure | undefined {
  for (const { size, count } of bounds) if (!nodes.holds(size, count)) return { at: "nodes", size };
  return undefined;
}

/** Equal for demands that the host treats alike; empty: no conditions; undefined: unknown. */
export function conditionsKeyOf(view: View, { asks }: Demand): string | undefined {
  if (!hasHostFilter(view)) return "";
  let text = "";
  let last = "";
  for (const [i, ask] of asks.entries()) {
    const { key } = nodeFilterOf(view, ask);
    if (key === undefined) return undefined;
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
