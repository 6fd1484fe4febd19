import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { couldHold, fitsOn } from "../../index/nodes/capacity.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { NodeFilter } from "../member/node-filter.js";
import { nodeFilterOf } from "../member/node-filter.js";
import type { Decision } from "./decision.js";
import type { Failure } from "./failure.js";

/**
 * Places an ask on its required node, even if that is draining, or reserves the node at once. Only
 * earlier required-node asks take precedence. Source: C-70 to C-75.
 */
export function tryRequiredNode(
  view: View,
  ask: MemberEntry,
  { refuse, requeueHint }: NodeFilter,
): Decision | Failure {
  const nodeID = ask.shape.requiredNode ?? "";
  const node = ask.app.partition.nodes.get(nodeID);
  if (node === undefined) return { at: "unknown-node", nodeID };
  if (!couldHold(node, ask.size)) return { at: "nodes", size: ask.size };
  const isFree = [...node.claims].every(({ shape }) => shape.requiredNode === null);
  const fits = isFree && fitsOn(node, ask.size) && refuse(node) === undefined;
  // A node that the filter refuses even when it is empty would stay closed for ever.
  if (!fits && view.profile.choices.backfill && !acceptsWhenEmpty(view, ask, node))
    return { at: "host", requeueHint };
  return { kind: fits ? "place" : "reserve", placement: { ask, node } };
}

function acceptsWhenEmpty(view: View, ask: MemberEntry, node: NodeEntry): boolean {
  return tentatively(ask.app.partition, (transaction) => {
    for (const member of [...node.members]) transaction.deallocate(member, node);
    return nodeFilterOf(view, ask).refuseReservation(node) === undefined;
  });
}
