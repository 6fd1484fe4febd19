// A remainder of `minResources` that no member's size divides is planned on no node: it only has to
// fit in sum. So the reserved nodes do not protect it. Backfill may take what the cluster can spare
// in sum at the holder's start time, and any capacity on nodes that the remainder cannot use.

import { totalOf } from "../../index/asks/demand.js";
import type { NodeEntry } from "../../index/entries.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import type { NodeTest } from "../../index/reservations/slot-forecast.js";
import type { View } from "../../ledger/view.js";
import { amountIn, emptySum, type Sum } from "../../model/resources/amounts.js";
import { during, spanOf } from "../member/open-nodes.js";
import { remainderFilterOf } from "../planner/assumed-members.js";
import type { Placement } from "../planner/packing.js";

/**
 * The nodes that a holder's remainder can use, if some placements would leave it too little there.
 *
 * @param withOthers  adds to an amount what else will be running at the holder's start time
 */
export function findShortNodes(
  view: View,
  holder: ReservationEntry,
  placements: readonly Placement[],
  withOthers: (total: Sum) => Sum,
): NodeEntry[] | undefined {
  const { app, demand, startAt } = holder;
  const nodes = [...app.partition.nodes.values()];
  const usable = during(view, spanOf(app, Math.max(startAt, view.now)), () => {
    const accepts: NodeTest = remainderFilterOf(view, demand);
    return new Set(nodes.filter((node) => node.schedulable && accepts(node)));
  });
  const asks = placements.filter(({ node }) => usable.has(node)).map(({ ask }) => ask);
  if (asks.length === 0) return undefined;
  const taken = withOthers(totalOf(asks));
  // The cluster's headroom includes the other nodes, where the holder only uses what it has
  // reserved.
  const others = nodes
    .filter((node) => !usable.has(node))
    .map((node) => ({ free: holder.freeAt(node), reserved: holder.nodes.get(node) ?? emptySum }));
  const amounts = taken.types.map((type) =>
    others.reduce(
      (sum, { free, reserved }) => sum + Math.max(0, free(type) - amountIn(reserved, type)),
      amountIn(taken, type),
    ),
  );
  return holder.hasHeadroomFor(app.partition.root, { types: taken.types, amounts })
    ? undefined
    : [...usable];
}
