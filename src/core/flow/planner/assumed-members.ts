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
 * A demand with its remainder as further members, if that is a whole multiple of a member's size:
 * a leader of 8 GPUs with `minResources` of 32 most likely gets three workers of 8. Undefined if
 * no size divides it or such members could never fit; the remainder then only has to fit in sum.
 *
 * @param keepsTags  whether they also have the node filters of that member
 */
export function withAssumedMembers(
  { app, asks, remainder }: Demand,
  keepsTags = false,
): Demand | undefined {
  if (remainder === undefined) return undefined;
  const copiesOf = ({ size }: MemberEntry): number =>
    slotsIn((type) => amountIn(remainder, type), size);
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
  return whole.bounds.every((bound) => holdsWhenEmpty(app.partition.nodes.values(), bound))
    ? whole
    : undefined;
}

/** Whether a demand has a remainder that is planned on no node, and only has to fit in sum. */
export function fitsOnlyInSum(demand: Demand): boolean {
  return demand.remainder !== undefined && withAssumedMembers(demand) === undefined;
}

/** How node filters see a part of a remainder. Its key is empty, as no ask's can be. */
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

/** An ask that does not exist yet, for the planner. */
export function expectedAsk({
  app,
  shape,
  size,
}: Pick<MemberEntry, "app" | "shape" | "size">): MemberEntry {
  return { ...newMember(app, shape, size), status: "pending" };
}

/**
 * The nodes on which a remainder of unknown shape may be held: those that the host accepts for it,
 * or all open ones of its flavor if these could never hold it and it is not strict.
 */
export function remainderFilterOf(view: View, demand: Demand): (node: NodeEntry) => boolean {
  const { app, first, remainder } = demand;
  const flavor =
    remainder && app.partition.flavors.appliesTo(remainder) ? demand.flavor : undefined;
  const isInFlavor = (node: NodeEntry): boolean => node.flavor === (flavor ?? node.flavor);
  if (remainder === undefined || !hasHostFilter(view)) return isInFlavor;
  const shape = remainderShapeOf(first, false);
  const { refuse } = nodeFilterOf(view, expectedAsk({ app, shape, size: first.size }));
  const accepted = [...app.partition.nodes.values()].filter(
    (node) => isInFlavor(node) && !refuse(node),
  );
  // A plan for the empty cluster has copies of the nodes.
  const ids = new Set(accepted.map(({ id }) => id));
  return isRemainderStrict(demand) || holdsInSum(accepted, remainder, capacityOf)
    ? ({ id }) => ids.has(id)
    : (node) =>
        isInFlavor(node) && !isClosed(node, app.queue.path, view.span ?? spanOf(app, view.now));
}

/**
 * Whether the nodes have, in sum, enough free for the remainder of a demand whose asks are placed.
 *
 * @param isHypothetical  the asks ignored their filters, so they may really run on other nodes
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
  return isHypothetical
    ? holdsInSum(usable, remainder, capacityOf) && holdsInSum(open, remainder, freeOn)
    : holdsInSum(usable, remainder, freeOn);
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
