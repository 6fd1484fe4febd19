// Decides how the planner treats the remainder of a gang, typically the workers that a leader
// creates once it runs. The gang may start only if the remainder fits too, but the sizes of those
// workers are unknown. There are two cases.
//
// - The remainder is a whole multiple of an ask's size. A leader of 8 GPUs with `minResources` of
//   32 most likely gets three workers of 8. `withAssumedMembers` adds such members to the demand,
//   and the planner finds a node for each.
// - Otherwise the remainder only has to fit in sum: a remainder of 20 GPUs fits if the usable nodes
//   have 20 free between them. `remainderFits` checks that.

import { frozenCopy } from "../../base/frozen-copy.js";
import type { Demand } from "../../index/asks/demand.js";
import { demandOfGang, isRemainderStrict } from "../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { newMember } from "../../index/new-entries.js";
import { freeOn } from "../../index/nodes/capacity.js";
import { isOpen } from "../../index/nodes/node-index.js";
import { holdsWhenEmpty, slotsIn } from "../../index/nodes/node-pool.js";
import { isClosed } from "../../index/nodes/windows.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { MemberShape } from "../../model/application/ask.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { hasHostFilter, nodeFilterOf } from "../member/node-filter.js";
import { spanOf } from "../member/open-nodes.js";
import { maxAssumedMembers } from "./tuning.js";

/**
 * Returns a demand in which assumed members, copies of one of its asks, replace the remainder. They
 * follow the real asks in the list. Returns undefined if there is no remainder, no ask's size
 * divides it, or the members would be too many or could not fit even the empty cluster.
 *
 * @param keepsTags  whether the copies keep the tags, and so the node filters, of that ask
 */
export function withAssumedMembers(
  { app, asks, remainder }: Demand,
  keepsTags = false,
): Demand | undefined {
  if (remainder === undefined) return undefined;
  const copiesOf = ({ size }: MemberEntry): number =>
    slotsIn((type) => amountIn(remainder, type), size);
  // The model is the last ask whose size divides the remainder exactly.
  const model = [...asks]
    .reverse()
    .find((ask) =>
      remainder.types.every(
        (type) => copiesOf(ask) * amountIn(ask.size, type) === amountIn(remainder, type),
      ),
    );
  if (model === undefined || copiesOf(model) > maxAssumedMembers) return undefined;
  const shape = remainderShapeOf(model, keepsTags);
  const assumed = Array.from({ length: copiesOf(model) }, () => expectedAsk({ ...model, shape }));
  const whole = demandOfGang(app, [...asks, ...assumed]);
  // If even the empty nodes cannot hold the members, the real workers must have another size.
  return whole.bounds.every((bound) => holdsWhenEmpty(app.partition.nodes.values(), bound))
    ? whole
    : undefined;
}

/** Whether a demand has a remainder that is planned on no node. */
export function fitsOnlyInSum(demand: Demand): boolean {
  return demand.remainder !== undefined && withAssumedMembers(demand) === undefined;
}

/**
 * Derives from an ask the shape of a member that stands for a part of the remainder. Its key is
 * empty, as no real ask's can be, which is how the planner tells the two apart.
 */
export function remainderShapeOf(
  { shape: { rank, ...shape } }: MemberEntry,
  keepsTags: boolean,
): MemberShape {
  const tags = keepsTags ? shape.tags : frozenCopy<string>({});
  return Object.freeze({
    ...shape,
    key: "",
    placeholder: false,
    originator: false,
    requiredNode: null,
    tags,
  });
}

/** Builds a pending ask that belongs to no state, so that the planner can find a node for it. */
export function expectedAsk({
  app,
  shape,
  size,
}: Pick<MemberEntry, "app" | "shape" | "size">): MemberEntry {
  return { ...newMember(app, shape, size), status: "pending" };
}

/**
 * Returns a test for the nodes that may hold a remainder that only has to fit in sum. The workers
 * do not exist yet, so their node filters have to be guessed.
 */
export function remainderFilterOf(view: View, demand: Demand): (node: NodeEntry) => boolean {
  const { app, first, remainder } = demand;
  // If the remainder includes GPUs and the gang starts on GPU model A, the remainder must be on
  // model A too.
  const flavor =
    remainder && app.partition.flavors.appliesTo(remainder) ? demand.flavor : undefined;
  const isInFlavor = (node: NodeEntry): boolean => node.flavor === (flavor ?? node.flavor);
  if (remainder === undefined || !hasHostFilter(view)) return isInFlavor;
  // Guess that the workers are like the first ask, but without tags, and ask the host about them.
  const keepsTags = false;
  const shape = remainderShapeOf(first, keepsTags);
  const { refuse } = nodeFilterOf(view, expectedAsk({ app, shape, size: first.size }));
  const accepted = [...app.partition.nodes.values()].filter(
    (node) => isInFlavor(node) && !refuse(node),
  );
  // Compare ids, because a plan for the empty cluster works on copies of the nodes.
  const ids = new Set(accepted.map(({ id }) => id));
  // The guess stands if those nodes would be large enough when empty, or if the application insists
  // on it with the tag `ganger/strictRemainder`.
  if (isRemainderStrict(demand) || holdsInSum(accepted, remainder, capacityOf))
    return ({ id }) => ids.has(id);
  // The workers could never fit those nodes, so they must have other filters, such as tolerations.
  return (node) =>
    isInFlavor(node) && !isClosed(node, app.queue.path, view.span ?? spanOf(app, view.now));
}

/**
 * Whether the usable nodes have, in sum, enough free capacity for a demand's remainder. Call it
 * while the demand's asks are placed in the transaction. True if there is no remainder.
 *
 * @param isHypothetical  the asks were placed without their node filters
 */
export function remainderFits(
  view: View,
  { nodes }: Transaction,
  demand: Demand,
  isHypothetical = false,
): boolean {
  const { remainder } = demand;
  if (remainder === undefined) return true;
  const open = [...nodes.everywhere.nodes].filter(isOpen);
  const usable = open.filter(remainderFilterOf(view, demand));
  if (!isHypothetical) return holdsInSum(usable, remainder, freeOn);
  // Suppose that the leader, placed without its filters, has landed on a node meant for the
  // workers. It would really run elsewhere, so that must not cause a failure. The usable nodes then
  // only have to be large enough when empty, and the free capacity may be on any node.
  return holdsInSum(usable, remainder, capacityOf) && holdsInSum(open, remainder, freeOn);
}

function capacityOf({ total }: NodeEntry, type: number): number {
  return total[type] ?? 0;
}

function holdsInSum(
  nodes: Iterable<NodeEntry>,
  { types, amounts }: Sum,
  amountOn: (node: NodeEntry, type: number) => number,
): boolean {
  return types.every((type, i) => {
    let sum = 0;
    for (const node of nodes) sum += Math.max(0, amountOn(node, type));
    return sum >= (amounts[i] ?? 0);
  });
}
