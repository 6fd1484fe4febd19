import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { couldHold } from "../../index/nodes/capacity.js";
import { spareCapacity } from "../../policy/node-order/spare-capacity.js";
import type { NodeFilter } from "../member/node-filter.js";
import type { Placement } from "../planner/packing.js";

/**
 * Chooses the node to reserve for an ask that fits nowhere. Returns "refused" if the host filters
 * out the best node, and undefined if no node qualifies.
 */
export function findNodeToReserve(
  ask: MemberEntry,
  { refuseReservation }: NodeFilter,
): Placement | "refused" | undefined {
  const node = findTightest(ask);
  if (node === undefined) return undefined;
  if (refuseReservation(node) === undefined) return { ask, node };
  ask.app.partition.waiting.recordRefusedReservation();
  return "refused";
}

/** The node with the least free capacity among those large enough for the ask. */
function findTightest({ app, size }: MemberEntry): NodeEntry | undefined {
  if (app.gangState?.topologyKey) return undefined;
  const { reservations } = app.partition.root;
  let tightest: NodeEntry | undefined;
  let least = Number.POSITIVE_INFINITY;
  app.partition.nodeIndex.firstFit(anySize, (node) => {
    if (!couldHold(node, size) || reservations.some(({ nodes }) => nodes.has(node))) return false;
    const spare = spareCapacity(node, size);
    if (spare < least) {
      tightest = node;
      least = spare;
    }
    return least === 0;
  });
  return tightest;
}

const anySize = { types: [], amounts: [] };
