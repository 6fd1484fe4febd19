import { ascending, descending, inOrder } from "../../base/order.js";
import type { MemberEntry } from "../../index/entries.js";
import { fitsOn } from "../../index/nodes/capacity.js";
import type { View } from "../../ledger/view.js";
import type { HostRefusal } from "../../model/obstacle.js";
import { nodeFilterOf } from "./node-filter.js";

const mostNodes = inOrder<HostRefusal>(
  descending((each) => each.nodes),
  ascending((each) => each.reason),
);

/**
 * Counts the reasons for which an ask's node filter refuses the nodes with enough free capacity.
 *
 * @param replaced  the placeholder that the ask would replace, if any
 */
export function tallyRefusals(
  view: View,
  ask: MemberEntry,
  replaced: MemberEntry | null = null,
): readonly HostRefusal[] {
  const nodesBy = new Map<string, number>();
  const { refuse } = nodeFilterOf(view, ask, replaced);
  for (const node of ask.app.partition.nodes.values()) {
    if (!node.schedulable || !fitsOn(node, ask.size)) continue;
    const reason = refuse(node);
    if (reason !== undefined) nodesBy.set(reason, (nodesBy.get(reason) ?? 0) + 1);
  }
  return listRefusals(nodesBy);
}

/** Reasons with their numbers of nodes, the most frequent first. */
export function listRefusals(nodesBy: ReadonlyMap<string, number>): readonly HostRefusal[] {
  const refusals = [...nodesBy].map(([reason, nodes]) => Object.freeze({ reason, nodes }));
  return Object.freeze(refusals.sort(mostNodes));
}
