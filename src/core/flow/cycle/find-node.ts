import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { anyNode, type NodeFilter } from "../member/node-filter.js";
import { pickNode } from "../member/pick-node.js";
import type { Failure } from "./failure.js";

/** Selects a node for an ask, or returns why none fits. */
export function findNode(ask: MemberEntry, filter: NodeFilter): NodeEntry | Failure {
  const { nodeIndex, emptyCluster } = ask.app.partition;
  // Answers that are already kept narrow the search; see `findKeptAnswers`.
  const key = emptyCluster?.byFilter.size ? filter.findCacheKey() : undefined;
  const kept = key === undefined ? undefined : emptyCluster?.byFilter.get(key);
  const node = pickNode(nodeIndex, ask, filter, kept);
  if (node !== undefined) return node;
  const hasCapacity = filter !== anyNode && nodeIndex.firstFit(ask.size, () => true) !== undefined;
  if (hasCapacity) return { at: "host", requeueHint: filter.requeueHint };
  return { at: "nodes", size: ask.size };
}
