import { renderTaint } from "../../../constraints/taints.js";
import { optional } from "../../../core/base/optional.js";
import { plus, resourcesOf } from "../../../core/model/resources/resources.js";
import { readNode } from "../../../kubernetes/objects/read-node.js";
import { type KubernetesObject, readObjects } from "../../../kubernetes/offline/read-objects.js";
import type { NodePlan } from "../../workload.js";
import type { LogFault } from "../input-error.js";
import { taintsKey } from "../taints.js";

/** Reads the output of `kubectl get nodes -o yaml`. Never throws. */
export function readNodes(text: string): readonly NodePlan[] | LogFault {
  const read = readObjects(text);
  if (!read.ok) return read;
  const nodes = nodesIn(read.objects);
  return nodes.length > 0 ? nodes : { message: "there is no schedulable Node in it" };
}

/** The nodes among these objects, apart from those that are cordoned. */
export function nodesIn(objects: readonly KubernetesObject[]): readonly NodePlan[] {
  return objects
    .filter(({ kind }) => kind === "Node")
    .map(readNode)
    .filter(({ isSchedulable }) => isSchedulable)
    .map(({ name, allocatable, labels, taints }) => ({
      id: name,
      capacity: allocatable,
      attributes: {
        ...labels,
        ...optional(taintsKey, taints.map(renderTaint).join() || undefined),
      },
    }));
}

/** The kubelet's default pod limit. */
const defaultPods = resourcesOf([["pods", 110]]);

/**
 * Adds the default `pods` capacity, unless some node states its own. Each pod takes one of these,
 * and so would not fit a node without any.
 */
export function withPods(nodes: readonly NodePlan[]): readonly NodePlan[] {
  if (nodes.some(({ capacity }) => Object.hasOwn(capacity, "pods"))) return nodes;
  return nodes.map((node) => ({ ...node, capacity: plus(node.capacity, defaultPods) }));
}
