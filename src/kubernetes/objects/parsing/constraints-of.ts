import type { Constraints, Toleration } from "../../../constraints/index.js";

/** The placement constraints in a pod spec; null if there are none. */
export function constraintsOf(spec: Constraints): Constraints | null {
  const { nodeSelector = {}, affinity = {}, topologySpreadConstraints = [] } = spec;
  const tolerations = (spec.tolerations ?? []).filter((one) => !isAdded(one));
  const constraints = {
    ...(Object.keys(nodeSelector).length > 0 && { nodeSelector }),
    ...(Object.keys(affinity).length > 0 && { affinity }),
    ...(tolerations.length > 0 && { tolerations }),
    ...(topologySpreadConstraints.length > 0 && { topologySpreadConstraints }),
  };
  return Object.keys(constraints).length === 0 ? null : constraints;
}

/**
 * Whether a toleration is one that the API server adds to every pod. Those only delay eviction, and
 * dropping them keeps most pods free of constraints.
 */
function isAdded({ key = "", effect, tolerationSeconds }: Toleration): boolean {
  return effect === "NoExecute" && tolerationSeconds !== undefined && failures.includes(key);
}

const failures = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
