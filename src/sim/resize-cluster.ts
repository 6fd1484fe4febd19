import { must } from "../core/base/fail.js";
import { optional } from "../core/base/optional.js";
import { amountOf } from "../core/model/resources/resources.js";
import type { NodePlan, Workload } from "./workload.js";

/**
 * Adds nodes modelled on the largest node.
 *
 * @param added  a number of copies, or nodes whose resources and attributes override the model's
 */
export function addNodes(workload: Workload, added: number | readonly NodePlan[]): Workload {
  const model = must(largestFirst(workload, workload.nodes)[0], "a workload has nodes");
  const plans = typeof added === "number" ? Array.from({ length: added }, () => model) : added;
  const nodes = plans.map(({ capacity, attributes }, i): NodePlan => {
    const id = `${model.id}-new-${i + 1}`;
    return {
      id,
      capacity: { ...model.capacity, ...capacity },
      // Pod anti-affinity must see each copy as a different host.
      attributes: { ...model.attributes, ...attributes, "kubernetes.io/hostname": id },
    };
  });
  return { ...workload, nodes: [...workload.nodes, ...nodes] };
}

/** Removes the `count` largest nodes; among equals, those listed last. */
export function removeNodes(workload: Workload, count: number): Workload {
  const removed = new Set(largestFirst(workload, [...workload.nodes].reverse()).slice(0, count));
  return replaceNodes(
    workload,
    workload.nodes.filter((node) => !removed.has(node)),
  );
}

/** Replaces the cluster, and drops the failures of nodes that are no longer in it. */
export function replaceNodes(workload: Workload, nodes: readonly NodePlan[]): Workload {
  const ids = new Set(nodes.map(({ id }) => id));
  const faults = workload.faults?.filter(({ nodeID }) => ids.has(nodeID));
  return { ...workload, nodes, ...optional("faults", faults) };
}

function largestFirst({ resource }: Workload, nodes: readonly NodePlan[]): NodePlan[] {
  return [...nodes].sort((a, b) => amountOf(b.capacity, resource) - amountOf(a.capacity, resource));
}
