import type { NodeRequest } from "../../core/contract/input.js";
import { isSame } from "../../core/model/resources/resources.js";
import type { Node } from "./cluster-book.js";

/** What the core has to hear of a node itself. Who stands there is told pod by pod. */
export function reconcileNode(node: Node): readonly NodeRequest[] {
  const { name: nodeID, facts, told } = node;
  refreshStrangers(node);
  node.told = facts;
  // Nearly always, as it was only looked at because somebody came or went.
  if (facts === told) return [];
  if (facts === null) return [{ kind: "node", nodeID, action: "DECOMISSION" }];
  const { isSchedulable, allocatable: schedulableResource } = facts;
  if (told === null) {
    const action = isSchedulable ? "CREATE" : "CREATE_DRAIN";
    return [{ kind: "node", nodeID, action, schedulableResource }];
  }
  const requests: NodeRequest[] = [];
  if (!isSame(told.allocatable, schedulableResource)) {
    requests.push({ kind: "node", nodeID, action: "UPDATE", schedulableResource });
  }
  if (told.isSchedulable !== isSchedulable) {
    const action = isSchedulable ? "DRAIN_TO_SCHEDULABLE" : "DRAIN_NODE";
    requests.push({ kind: "node", nodeID, action });
  }
  return requests;
}

/** Whoever knows this list by heart need not read it again while it is the same. */
function refreshStrangers(node: Node): void {
  const strangers = [...node.pods]
    .filter(({ held }) => held.as !== "allocation" || held.nodeName !== node.name)
    .map(({ facts }) => facts);
  const { length } = strangers;
  const isSameList =
    length === node.strangers.length && strangers.every((pod, i) => pod === node.strangers[i]);
  if (!isSameList) node.strangers = strangers;
}
