// Chooses the nodes on which capacity is held for the remainder of a gang. For example, a leader of
// 8 GPUs starts with `minResources` of 32, and creates its workers a minute later. Meanwhile, the
// other 24 GPUs are set aside as held places.
//
// The sizes of the workers are unknown, so `spreadRemainder` tries two ways:
// 1. If the remainder is a multiple of an ask's size, it plans members of that size: here, three
//    places of 8 GPUs.
// 2. Otherwise it cuts the remainder into a few large pieces, from the nodes with the most free
//    capacity. A remainder of 20 GPUs on nodes with 8 free becomes pieces of 8, 8 and 4.

import { ascending, descending, inOrder } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import { demandOfGang } from "../../index/asks/demand.js";
import { isLive } from "../../index/asks/member-status.js";
import { variantsOf } from "../../index/asks/variants.js";
import type { ApplicationEntry, NodeEntry } from "../../index/entries.js";
import { freeOn } from "../../index/nodes/capacity.js";
import { isOpen } from "../../index/nodes/node-index.js";
import { holdPlace, type PlannedHold } from "../../ledger/held-places.js";
import { findFull } from "../../ledger/shortages.js";
import { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { graceCapOf } from "../../model/queue/safeguards.js";
import type { Amounts, Sum } from "../../model/resources/amounts.js";
import { amountIn, shift } from "../../model/resources/amounts.js";
import type { Resources } from "../../model/resources/resources.js";
import { holdUntil } from "../member/expected-members.js";
import {
  remainderFilterOf,
  remainderFits,
  remainderShapeOf,
  withAssumedMembers,
} from "./assumed-members.js";
import type { Placement } from "./packing.js";
import { isPlan, planPlacement } from "./plan.js";

/**
 * Plans the held places for a demand's remainder; none if it has no remainder. The demand's asks
 * must already be on their nodes, really or in a transaction.
 *
 * @param placements  the nodes of those asks, near which the places should be
 * @param durationMs  how long the places last, at most the queue's `preemption.maxgraceperiod`
 */
export function spreadRemainder(
  view: View,
  demand: Demand,
  placements: readonly Placement[],
  durationMs: Millis = demand.app.submission.placeholderTimeoutMs,
): PlannedHold[] {
  const { app, asks, remainder, first } = demand;
  if (remainder === undefined) return [];
  const hold = holdUntil("remainder", view.now + Math.min(graceCapOf(app.queue), durationMs));
  const preferred = largestFirst(app, remainder, placements);
  // An ask's tags determine its node filters, such as selectors. First assume that the workers have
  // the same tags. If they do not fit that way, try them without tags.
  for (const keepsTags of [true, false]) {
    const assumed = withAssumedMembers(demand, keepsTags)?.asks.slice(asks.length);
    if (assumed === undefined) continue;
    const transaction = new Transaction(app.partition);
    const plan = planPlacement(view, transaction, demandOfGang(app, assumed), { preferred });
    if (isPlan(plan))
      return plan.map(({ ask: { shape, size }, node }) => ({ app, shape, size, node, hold }));
  }
  const keepsTags = false;
  const shape = remainderShapeOf(first, keepsTags);
  return [...splitRemainder(remainder, preferred.filter(remainderFilterOf(view, demand)))].map(
    ([node, piece]) => ({
      app,
      shape,
      size: view.names.sizeOf(view.names.resourcesOf(piece)),
      node,
      hold,
    }),
  );
}

/**
 * Lists the schedulable, unreserved nodes in the order in which a remainder should use them. Those
 * in the topology domain of the gang's first placement come first, and then those that hold the
 * most of the remainder, because few, large pieces suit members of any size.
 */
function largestFirst(
  app: ApplicationEntry,
  remainder: Sum,
  placements: readonly Placement[],
): NodeEntry[] {
  const { topology } = app.submission.gang ?? {};
  // Without a topology request the level is "", which no node has, so all nodes count as one
  // domain.
  const level = topology?.required ?? topology?.preferred ?? "";
  const domain = placements[0]?.node.attributes[level];
  return app.partition.nodeIndex
    .inOrder()
    .filter(isOpen)
    .sort(
      inOrder(
        ascending(({ attributes }) => Number(attributes[level] !== domain)),
        descending((node) => fractionOn(node, remainder)),
      ),
    );
}

/** Returns the fraction of a remainder that a node has free in every resource type. */
function fractionOn(node: NodeEntry, remainder: Sum): number {
  return Math.max(
    0,
    Math.min(1, ...remainder.types.map((type) => freeOn(node, type) / amountIn(remainder, type))),
  );
}

/**
 * Divides a remainder among nodes, in their order, and returns the piece of each. What finds no
 * free capacity is left out.
 */
function splitRemainder(remainder: Sum, nodes: readonly NodeEntry[]): Map<NodeEntry, Amounts> {
  const pieces = new Map<NodeEntry, Amounts>();
  for (const type of remainder.types) {
    const whole = amountIn(remainder, type);
    let left = whole;
    // The first pass keeps the types in proportion, because a worker needs its GPUs and its CPUs on
    // the same node. The second pass puts what is left wherever it is free.
    for (const isProportional of [true, false]) {
      for (const node of nodes) {
        const piece = pieces.get(node) ?? [];
        const taken = Math.min(
          left,
          freeOn(node, type) - (piece[type] ?? 0),
          // In the first pass, a node that has a third of the GPUs free takes only a third of the
          // CPUs, however many it has.
          isProportional ? Math.floor(fractionOn(node, remainder) * whole + 0.5) : left,
        );
        if (taken <= 0) continue;
        shift(piece, type, taken);
        pieces.set(node, piece);
        left -= taken;
      }
    }
  }
  return pieces;
}

/**
 * Like `spreadRemainder`, for asks that are only planned. It puts them on their nodes tentatively,
 * and leaves the transaction unchanged.
 */
export function planRemainder(
  view: View,
  transaction: Transaction,
  demand: Demand,
  placements: readonly Placement[],
): PlannedHold[] {
  if (demand.remainder === undefined) return [];
  const checkpoint = transaction.checkpoint();
  for (const { ask, node } of placements) transaction.allocate(ask, node);
  const holds = spreadRemainder(view, demand, placements);
  transaction.rollback(checkpoint);
  return holds;
}

/**
 * Holds `resources` as the remainder of an application that already runs, when an `updateGang` asks
 * for that. Does nothing if no member runs, or if a quota has no headroom for it.
 */
export function restoreRemainder(
  view: View,
  app: ApplicationEntry,
  resources: Resources,
  durationMs: Millis,
): void {
  const live = [...app.members.values()].filter(isLive).sort(ascending(({ order }) => order));
  const remainder = view.names.sizeOf(resources);
  // The cluster's total is left out, because free capacity is checked on the nodes.
  const quotas = app.scopes.filter(({ isCluster }) => !isCluster);
  if (live.length === 0) return;
  const placements = live.flatMap((ask) => (ask.node === null ? [] : { ask, node: ask.node }));
  const allowed = variantsOf({ ...demandOfGang(app, live), remainder }).filter(
    (each) => findFull(quotas, each.remainder ?? remainder) === undefined,
  );
  // If no variant has enough free capacity, hold what is free.
  const demand =
    allowed.find((each) => remainderFits(view, new Transaction(app.partition), each)) ?? allowed[0];
  if (demand === undefined) return;
  for (const place of spreadRemainder(view, demand, placements, durationMs)) holdPlace(place);
}
