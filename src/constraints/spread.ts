import type { Pod } from "./book.js";
import type { Constraints, TopologySpreadConstraint } from "./constraints.js";
import { type NamedMachine, refuseLabels, refuseTaints } from "./node-rules.js";
import { type PodQuery, peersOf } from "./pod-query.js";
import { labelOf } from "./selectors.js";

/** How evenly a pod and its peers have to stand over the values of a label. */
export interface Spread {
  readonly topologyKey: string;
  readonly maxSkew: number;
  /** With fewer values the fewest are taken to be none. */
  readonly minDomains: number;
  readonly pods: PodQuery;
  /** Whether a node counts at all. */
  readonly isCounted: (node: NamedMachine) => boolean;
  /** Equal texts count the same pods on the same nodes. */
  readonly text: string;
}

/** The spread that a pod has to keep. */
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
    const text = JSON.stringify([topologyKey, pods.text, keys, honored, each.nodeTaintsPolicy]);
    return { topologyKey, maxSkew, minDomains, pods, isCounted, text };
  });
}

/** What of a pod's own constraints leaves nodes out, as the policies say. */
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
