import { amountOf, typesIn } from "../../core/model/resources/resources.js";
import type { Node } from "./entries.js";

/** A node whose bound pods request more of a resource than it has. */
export interface Overcommitment {
  readonly nodeName: string;
  readonly type: string;
  readonly requested: number;
  readonly allocatable: number;
}

/** Finds the overcommitted nodes among those with a pod of this scheduler. */
export class OvercommittedNodes {
  private readonly current = new Set<string>();
  private readonly unreported = new Map<string, Overcommitment>();

  /** Checks a node after a change of its pods or its capacity. */
  update(node: Node): void {
    const found = findOvercommitment(node);
    if (found === undefined) this.current.delete(node.name);
    else if (!this.current.has(node.name)) {
      this.current.add(node.name);
      this.unreported.set(node.name, found);
    }
    if (node.facts === null) this.unreported.delete(node.name);
  }

  /** The nodes that have become overcommitted since the last call. */
  takeNew(): readonly Overcommitment[] {
    const found = [...this.unreported.values()];
    this.unreported.clear();
    return found;
  }
}

function findOvercommitment({ name: nodeName, facts, pods }: Node): Overcommitment | undefined {
  if (facts === null) return undefined;
  const totals = new Map<string, number>();
  let hasOwnPod = false;
  for (const { application, facts: pod } of pods) {
    hasOwnPod ||= application !== null;
    for (const type of typesIn(pod.resources))
      totals.set(type, (totals.get(type) ?? 0) + amountOf(pod.resources, type));
  }
  for (const [type, requested] of hasOwnPod ? totals : []) {
    const allocatable = amountOf(facts.allocatable, type);
    // A type that the node does not list may come from elsewhere, such as a DRA driver.
    if (requested > allocatable && Object.hasOwn(facts.allocatable, type))
      return { nodeName, type, requested, allocatable };
  }
  return undefined;
}
