import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { anyNode, type NodeFilter } from "../member/node-filter.js";
import { pickNode } from "../member/pick-node.js";
import type { Failure } from "./failure.js";

/** Selects a node for an ask, or returns why none fits. Source: C-41 to C-45. */
export function findNode(ask: MemberEntry, filter: NodeFilter): NodeEntry | Failure {
  const { nodeIndex } = ask.app.partition;
  const node = pickNode(nodeIndex, ask, filter);
  if (node !== undefined) return node;
  const hasCapacity = filter !== anyNode && nodeIndex.firstFit(ask.size, () => true) !== undefined;
  if (hasCapacity) return { at: "host", requeueHint: filter.requeueHint };
  return { at: "nodes", size: ask.size };
}
