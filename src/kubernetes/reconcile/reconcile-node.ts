import { hasAll } from "../../constraints/selectors.js";
import type { NodeRequest } from "../../core/contract/input.js";
import { isSame } from "../../core/model/resources/resources.js";
import { type ClusterBook, logNodeChange } from "../cache/cluster-book.js";
import type { Node } from "../cache/entries.js";
import { prunePlaced } from "../filters/recheck-node.js";
import { attributesOf } from "./gangs/topology.js";
import { isSameJson } from "./same-json.js";

/** The requests that bring the core's view of a node up to date. Its pods are sent separately. */
export function reconcileNode(book: ClusterBook, node: Node): readonly NodeRequest[] {
  const { name: nodeID, facts, sent } = node;
  refreshForeignPods(node);
  logNodeChange(book, node);
  prunePlaced(book, nodeID);
  book.overcommitted.update(node);
  book.cordons.nodes[facts?.isSchedulable === false ? "add" : "delete"](node);
  node.sent = facts && {
    ...facts,
    labels: attributesOf(book, facts.labels),
    isSchedulable: facts.isSchedulable || book.cordons.mayUse(facts),
  };
  if (node.sent === null)
    return sent === null ? [] : [{ kind: "node", nodeID, action: "DECOMISSION" }];
  const { isSchedulable, allocatable: schedulableResource, labels: attributes } = node.sent;
  const { windows = [] } = node.sent;
  const newWindows = isSameJson(sent?.windows ?? [], windows) ? undefined : { windows };
  const fields = { schedulableResource, attributes, ...newWindows };
  if (sent === null) {
    const action = isSchedulable ? "CREATE" : "CREATE_DRAIN";
    return [{ kind: "node", nodeID, action, ...fields }];
  }
  const requests: NodeRequest[] = [];
  const hasSameLabels =
    attributes === sent.labels ||
    (hasAll(attributes, sent.labels) && hasAll(sent.labels, attributes));
  if (newWindows || !hasSameLabels || !isSame(sent.allocatable, schedulableResource)) {
    requests.push({ kind: "node", nodeID, action: "UPDATE", ...fields });
  }
  if (sent.isSchedulable !== isSchedulable) {
    const action = isSchedulable ? "DRAIN_TO_SCHEDULABLE" : "DRAIN_NODE";
    requests.push({ kind: "node", nodeID, action });
  }
  return requests;
}

/**
 * Updates the list of a node's pods that are not allocations of an application there. An unchanged
 * list keeps its identity, by which the constraints skip the node.
 */
function refreshForeignPods(node: Node): void {
  const pods = [...node.pods]
    .filter(({ inCore }) => inCore.as !== "allocation" || inCore.nodeName !== node.name)
    .map(({ facts }) => facts);
  const isSameList =
    pods.length === node.foreignPods.length && pods.every((pod, i) => pod === node.foreignPods[i]);
  if (!isSameList) node.foreignPods = pods;
}
