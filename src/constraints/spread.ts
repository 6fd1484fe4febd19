import type { Pod } from "./book.js";
import type { Constraints, TopologySpreadConstraint } from "./constraints.js";
import { type NamedMachine, refuseLabels, refuseTaints } from "./node-rules.js";
import { type PodQuery, peersOf } from "./pod-query.js";
import { labelOf } from "./selectors.js";

/** A compiled `DoNotSchedule` topology spread constraint. */
export interface Spread {
  readonly topologyKey: string;
  readonly maxSkew: number;
  /** With fewer domains, the minimum is taken to be 0. */
  readonly minDomains: number;
  readonly pods: PodQuery;
  /** Whether a node counts at all. */
  readonly isCounted: (node: NamedMachine) => boolean;
  /** The cache key of its pod counts. */
  readonly text: string;
  /** The cache key of its set of domains, whichever pods are counted. */
  readonly domainsText: string;
}

/** Compiles the required spread constraints of a pod. */
export function readSpread(pod: Pod, constraints: Constraints): readonly Spread[] {
  const all = constraints.topologySpreadConstraints ?? [];
  const hard = all.filter(({ whenUnsatisfiable }) => whenUnsatisfiable !== "ScheduleAnyway");
  const keys = hard.map(({ topologyKey }) => topologyKey);
  return hard.map((each) => {
    const { topologyKey, maxSkew, minDomains = 1 } = each;
    const pods = peersOf(each, pod);
    const honored = honoredBy(each, constraints);
    const isCounted = (node: NamedMachine) =>
      keys.every((key) => labelOf(node.labels, key) !== undefined) &&
      refuseLabels(honored, node) === undefined &&
      (each.nodeTaintsPolicy !== "Honor" || refuseTaints(honored, node) === undefined);
    const domainsText = JSON.stringify([topologyKey, keys, honored, each.nodeTaintsPolicy]);
    const text = `spread ${domainsText} ${pods.text}`;
    return { topologyKey, maxSkew, minDomains, pods, isCounted, text, domainsText };
  });
}

/** The constraints that exclude nodes from the count, according to the inclusion policies. */
function honoredBy(
  { nodeAffinityPolicy, nodeTaintsPolicy }: TopologySpreadConstraint,
  { nodeSelector, affinity, tolerations }: Constraints,
): Constraints {
  const { nodeAffinity } = affinity ?? {};
  return {
    ...(nodeAffinityPolicy === "Ignore" ? {} : { nodeSelector, affinity: { nodeAffinity } }),
    ...(nodeTaintsPolicy === "Honor" ? { tolerations } : {}),
  };
}
