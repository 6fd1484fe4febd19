import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import type { NodeIndex } from "../../index/nodes/node-index.js";
import type { NodeSet } from "../../index/nodes/node-set.js";
import { requestsAround } from "../../model/application/topology-scope.js";
import type { NodeFilter } from "./node-filter.js";

/**
 * Finds the best-scoring node that has capacity for an ask and passes its filter. Without a score,
 * and in a tie, the first in the order of the node sort policy wins.
 */
export function pickNode(
  nodes: NodeIndex<NodeEntry>,
  { size }: MemberEntry,
  { refuse, score }: NodeFilter,
  within?: NodeSet<NodeEntry>,
): NodeEntry | undefined {
  let best: NodeEntry | undefined;
  let bestScore = Number.NEGATIVE_INFINITY;
  // True ends the search, so with a score all nodes are compared.
  const isChosen = (node: NodeEntry): boolean => {
    if (refuse(node) !== undefined) return false;
    if (score === undefined) return true;
    const nodeScore = score(node);
    if (best === undefined || nodeScore > bestScore) {
      best = node;
      bestScore = nodeScore;
    }
    return false;
  };
  return nodes.firstFit(size, isChosen, within) ?? best;
}

/**
 * The best node for an ask other than `own`, within the flavor and the required domains of `own`.
 */
export function pickOtherNode(
  ask: MemberEntry,
  own: NodeEntry | null,
  filter: NodeFilter,
): NodeEntry | undefined {
  const { root, byGroup } = ask.app.gangState?.scopes ?? {};
  const keys = requestsAround(byGroup?.get(ask.shape.taskGroupName ?? "") ?? root)
    .flatMap((request) => [request.required, request.segment?.required])
    .flatMap((level) =>
      level === undefined ? [] : keysDownTo(ask.app.partition.topologyLevels, level),
    );
  const isExcluded = (node: NodeEntry): boolean =>
    node === own ||
    (ask.size.requested !== undefined && node.flavor !== own?.flavor) ||
    keys.some((key) => node.attributes[key] !== own?.attributes[key]);
  const refuse = (node: NodeEntry): string | undefined =>
    isExcluded(node) ? "excluded" : filter.refuse(node);
  return pickNode(ask.app.partition.nodeIndex, ask, { ...filter, refuse });
}
