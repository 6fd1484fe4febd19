import type { MemberEntry } from "../../index/entries.js";
import { couldHold, fitsOn } from "../../index/nodes/capacity.js";
import type { NodeFilter } from "../member/node-filter.js";
import type { Decision } from "./decision.js";
import type { Failure } from "./failure.js";

/**
 * Places an ask on its required node, even if that is draining, or reserves the node at once. Only
 * earlier required-node asks take precedence.
 */
export function tryRequiredNode(
  ask: MemberEntry,
  { refuse, requeueHint }: NodeFilter,
): Decision | Failure {
  const nodeID = ask.shape.requiredNode ?? "";
  const node = ask.app.partition.nodes.get(nodeID);
  if (node === undefined) return { at: "unknown-node", nodeID };
  if (!couldHold(node, ask.size)) return { at: "nodes", size: ask.size };
  // It evicts only for capacity, so closing a node that its filter refuses might never help.
  if (refuse(node) !== undefined) return { at: "host", requeueHint };
  const isFree = [...node.claims].every(({ shape }) => shape.requiredNode === null);
  const fits = isFree && fitsOn(node, ask.size);
  return { kind: fits ? "place" : "reserve", placement: { ask, node } };
}
