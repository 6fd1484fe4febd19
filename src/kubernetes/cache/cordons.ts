// The core has no notion of tolerating a drain. So a cordoned node is drained in the core, except
// while a pending pod could use it. During that time its taint keeps all other pods off.

import { type Constraints, refuseNode } from "../../constraints/index.js";
import { findTaint } from "../../constraints/taints.js";
import { fits, type Resources } from "../../core/model/resources/resources.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { cordoned, isCordonTaint, type NodeFacts } from "../objects/read-node.js";
import type { Node, Pod } from "./entries.js";

/** What a pod that tolerates the cordon needs of a node. */
interface Need {
  readonly constraints: Constraints;
  readonly resources: Resources;
}

interface SharedNeed extends Need {
  readonly key: string;
  count: number;
}

/** The cordoned nodes, and the pending pods that tolerate them. */
export class Cordons {
  readonly nodes = new Set<Node>();
  private readonly needs = new Map<string, SharedNeed>();
  private readonly byPod = new Map<Pod, readonly SharedNeed[]>();

  get isAnyTolerated(): boolean {
    return this.needs.size > 0;
  }

  /** Records whether a pod asks for a node. True if `mayUse` may have changed as a result. */
  track(pod: Pod, isAsking: boolean): boolean {
    const before = this.byPod.get(pod);
    const needs = isAsking ? needsOf(pod.facts) : [];
    if (before === undefined && needs.length === 0) return false;
    const after = needs.map((need) => this.share(need));
    const isAnyNew = after.some(({ count }) => count === 0);
    for (const need of after) need.count += 1;
    for (const need of before ?? []) if (--need.count === 0) this.needs.delete(need.key);
    if (after.length > 0) this.byPod.set(pod, after);
    else this.byPod.delete(pod);
    return isAnyNew || (before ?? []).some(({ count }) => count === 0);
  }

  /** Whether a pending pod could run on a cordoned node, if enough of it were free. */
  mayUse(node: NodeFacts): boolean {
    // Without the taint, nothing would keep the other pods off.
    if (!node.taints.some(isCordonTaint)) return false;
    const machine = { id: node.name, labels: node.labels, taints: node.taints };
    return [...this.needs.values()].some(
      ({ constraints, resources }) =>
        fits(node.allocatable, resources) && refuseNode(constraints, machine) === undefined,
    );
  }

  private share({ constraints, resources }: Need): SharedNeed {
    const { nodeSelector, affinity, tolerations } = constraints;
    const key = JSON.stringify([nodeSelector, affinity?.nodeAffinity, tolerations, resources]);
    return this.needs.getOrInsertComputed(key, () => ({ key, constraints, resources, count: 0 }));
  }
}

/** Whether a pod with these constraints may run on a cordoned node. */
export function toleratesCordon(constraints: Constraints | null): constraints is Constraints {
  const tolerations = constraints?.tolerations;
  return tolerations != null && findTaint([cordoned], tolerations) === undefined;
}

/** Lists the needs of a pod, and of the members of its gang that do not exist yet. */
function needsOf({ constraints, resources, gang }: PodFacts): readonly Need[] {
  const needs: Need[] = toleratesCordon(constraints) ? [{ constraints, resources }] : [];
  for (const group of gang?.taskGroups ?? []) {
    if (toleratesCordon(group.constraints))
      needs.push({ constraints: group.constraints, resources: group.minResource });
  }
  return needs;
}
