import { frozenCopy } from "../../base/frozen-copy.js";
import { ascending, descending, inOrder } from "../../base/order.js";
import type { Demand } from "../../index/asks/demand.js";
import type { NodeEntry } from "../../index/entries.js";
import { freeOn } from "../../index/nodes/capacity.js";
import { isOpen } from "../../index/nodes/node-index.js";
import type { PlannedHold } from "../../ledger/held-places.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Amounts } from "../../model/resources/amounts.js";
import { amountIn, shift } from "../../model/resources/amounts.js";
import { holdUntil } from "../member/expected-members.js";
import type { Placement } from "./packing.js";

/**
 * Whether the nodes have, in sum, enough free for the remainder of a demand whose asks are placed.
 */
export function remainderFits({ nodes }: Transaction, { remainder }: Demand): boolean {
  return (remainder?.types ?? []).every((type, i) => {
    let free = 0;
    for (const node of nodes.everywhere.nodes)
      if (isOpen(node)) free += Math.max(0, freeOn(node, type));
    return free >= (remainder?.amounts[i] ?? 0);
  });
}

/**
 * The places to hold for the remainder of a gang whose asks are on their nodes. The sizes of the
 * later members are unknown, so it is kept in few, large pieces with its types in proportion, and
 * in the gang's topology domain if possible.
 */
export function spreadRemainder(
  { names, now }: View,
  { app, first, remainder }: Demand,
  placements: readonly Placement[],
): PlannedHold[] {
  if (remainder === undefined) return [];
  const { topology } = app.submission.gang ?? {};
  const level = topology?.required ?? topology?.preferred ?? "";
  const domain = placements[0]?.node.attributes[level];
  const partOn = (node: NodeEntry): number =>
    Math.max(
      0,
      Math.min(1, ...remainder.types.map((type) => freeOn(node, type) / amountIn(remainder, type))),
    );
  const nodes = app.partition.nodeIndex
    .inOrder()
    .filter(isOpen)
    .sort(
      inOrder(
        ascending(({ attributes }) => Number(attributes[level] !== domain)),
        descending(partOn),
      ),
    );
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
          isProportional ? Math.floor(partOn(node) * whole + 0.5) : left,
        );
        if (taken <= 0) continue;
        shift(piece, type, taken);
        pieces.set(node, piece);
        left -= taken;
      }
    }
  }
  // The leader's tags would make node filters take each piece for another leader.
  const shape = Object.freeze({
    ...first.shape,
    key: "",
    taskGroupName: null,
    placeholder: false,
    originator: false,
    tags: frozenCopy<string>({}),
  });
  const hold = holdUntil("remainder", now + app.submission.placeholderTimeoutMs);
  return [...pieces].map(([node, piece]) => ({
    app,
    shape,
    size: names.sizeOf(names.resourcesOf(piece)),
    node,
    hold,
  }));
}

/** The same for asks that are only planned. Leaves the transaction unchanged. */
export function holdRemainder(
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
