import { type ClusterBook, warnNode } from "../../cache/cluster-book.js";
import type { Node } from "../../cache/entries.js";
import { isUnreachable, type NodeFacts } from "../../objects/read-node.js";

const [reportedOutages, windowMs] = [3, 3_600_000];

/** Reports a node that keeps becoming NotReady, at most once an hour. Call it before the update. */
export function noteOutage(book: ClusterBook, node: Node, latest: NodeFacts | null): void {
  if (node.facts === null || latest === null || isDown(node.facts) || !isDown(latest)) return;
  if (node.outages === undefined || node.outages.firstAt + windowMs <= book.now)
    node.outages = { firstAt: book.now, count: 0 };
  node.outages.count += 1;
  if (node.outages.count !== reportedOutages) return;
  const message = `It has become NotReady ${reportedOutages} times within an hour, and gets pods whenever it is Ready. Cordon it until it is repaired.`;
  warnNode(book, node.name, message, "NodeFlapping");
}

function isDown(node: NodeFacts): boolean {
  return (
    isUnreachable(node) || node.taints.some(({ key }) => key === "node.kubernetes.io/not-ready")
  );
}
