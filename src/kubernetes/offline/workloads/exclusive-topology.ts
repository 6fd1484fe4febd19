import { patch } from "./patch.js";
import type { NewPod } from "./workload.js";

const required = "requiredDuringSchedulingIgnoredDuringExecution";

/**
 * Gives the pods that have the same value of the label `key` a topology domain of their own.
 *
 * @param scope  further fields of both affinity terms
 */
export function withExclusiveTopology(
  pod: NewPod,
  key: string,
  topologyKey: string | undefined,
  scope: object = {},
): NewPod {
  const value = pod.metadata?.labels?.[key];
  if (topologyKey === undefined || value === undefined) return pod;
  const withTerm = (field: "podAffinity" | "podAntiAffinity", ...matchExpressions: object[]) => {
    const own = pod.spec?.affinity?.[field]?.[required] ?? [];
    const term = { labelSelector: { matchExpressions }, topologyKey, ...scope };
    return { spec: { affinity: { [field]: { [required]: [...own, term] } } } };
  };
  const values = [value];
  return patch(
    pod,
    withTerm("podAffinity", { key, operator: "In", values }),
    withTerm("podAntiAffinity", { key, operator: "Exists" }, { key, operator: "NotIn", values }),
  );
}
