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
 * The places to hold for the remainder of a gang whose asks are on their nodes.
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
  for (const keepsTags of [true, false]) {
    const assumed = withAssumedMembers(demand, keepsTags)?.asks.slice(asks.length);
    const plan =
      assumed &&
      planPlacement(view, new Transaction(app.partition), demandOfGang(app, assumed), {
        preferred,
      });
    if (plan && isPlan(plan))
      return plan.map(({ ask: { shape, size }, node }) => ({ app, shape, size, node, hold }));
  }
  const shape = remainderShapeOf(first, false);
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
 * The nodes that hold the most of a remainder, those in the gang's topology domain first. Few,
 * large pieces suit members of any size.
 */
function largestFirst(
  app: ApplicationEntry,
  remainder: Sum,
  placements: readonly Placement[],
): NodeEntry[] {
  const { topology } = app.submission.gang ?? {};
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

function fractionOn(node: NodeEntry, remainder: Sum): number {
  return Math.max(
    0,
    Math.min(1, ...remainder.types.map((type) => freeOn(node, type) / amountIn(remainder, type))),
  );
}

/** Divides a remainder among nodes, with its types in proportion as far as possible. */
function splitRemainder(remainder: Sum, nodes: readonly NodeEntry[]): Map<NodeEntry, Amounts> {
  const pieces = new Map<NodeEntry, Amounts>();
  for (const type of remainder.types) {
    const whole = amountIn(remainder, type);
    let left = whole;
    for (const isProportional of [true, false]) {
      for (const node of nodes) {
        const piece = pieces.get(node) ?? [];
        const taken = Math.min(
          left,
          freeOn(node, type) - (piece[type] ?? 0),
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
 * Plans the held places for the rest of `minResources`, beside asks that are only planned. Leaves
 * the transaction unchanged.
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
 * Holds a remainder for an application that already runs, unless a quota has no headroom for it.
 */
export function restoreRemainder(
  view: View,
  app: ApplicationEntry,
  resources: Resources,
  durationMs: Millis,
): void {
  const live = [...app.members.values()].filter(isLive).sort(ascending(({ order }) => order));
  const remainder = view.names.sizeOf(resources);
  const quotas = app.scopes.filter(({ isCluster }) => !isCluster);
  if (live.length === 0) return;
  const placements = live.flatMap((ask) => (ask.node === null ? [] : { ask, node: ask.node }));
  const allowed = variantsOf({ ...demandOfGang(app, live), remainder }).filter(
    (each) => findFull(quotas, each.remainder ?? remainder) === undefined,
  );
  const demand =
    allowed.find((each) => remainderFits(view, new Transaction(app.partition), each)) ?? allowed[0];
  if (demand === undefined) return;
  for (const place of spreadRemainder(view, demand, placements, durationMs)) holdPlace(place);
}
