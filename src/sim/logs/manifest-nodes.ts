import { plus, resourcesOf } from "../../core/model/resources/resources.js";
import { type KubernetesObject, readObjects } from "../../kubernetes/exports/read-objects.js";
import { readNode } from "../../kubernetes/mapping/read-node.js";
import type { NodePlan } from "../workload.js";
import type { LogFault } from "./input-error.js";

/** Reads what `kubectl get nodes -o yaml` has written. Never throws. */
export function readNodes(text: string): readonly NodePlan[] | LogFault {
  const read = readObjects(text);
  if (!read.ok) return read;
  const nodes = nodesIn(read.objects);
  return nodes.length > 0 ? nodes : { message: "there is no Node in it that takes pods" };
}

/** The nodes among these objects, apart from those that are cordoned. */
export function nodesIn(objects: readonly KubernetesObject[]): readonly NodePlan[] {
  return objects
    .filter(({ kind }) => kind === "Node")
    .map(readNode)
    .filter(({ isSchedulable }) => isSchedulable)
    .map(({ name, allocatable, labels }) => ({
      id: name,
      capacity: allocatable,
      attributes: labels,
    }));
}

/** How many pods a kubelet takes that is not told otherwise. */
const usualPods = resourcesOf([["pods", 110]]);

/** Nodes on which pods of Kubernetes have room, each of which counts as one of `pods`. */
export function withPods(nodes: readonly NodePlan[]): readonly NodePlan[] {
  if (nodes.some(({ capacity }) => Object.hasOwn(capacity, "pods"))) return nodes;
  return nodes.map((node) => ({ ...node, capacity: plus(node.capacity, usualPods) }));
}
