import type { ObjectMeta } from "../parsing/object-meta.js";
import type { PodSpec } from "../parsing/pod-object.js";

/**
 * The node of a DaemonSet pod, from the affinity that its controller writes. Null for all other
 * pods, even if only one node fits them.
 */
export function requiredNodeOf(
  { ownerReferences = [] }: ObjectMeta,
  { affinity }: PodSpec,
): string | null {
  const isDaemon = ownerReferences.some(
    ({ kind, controller }) => kind === "DaemonSet" && controller === true,
  );
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (!isDaemon || required == null) return null;
  const [term, ...others] = required.nodeSelectorTerms;
  const field = term?.matchFields?.find(({ key }) => key === "metadata.name");
  const [name, ...names] = field?.operator === "In" ? (field.values ?? []) : [];
  return others.length + names.length === 0 ? (name ?? null) : null;
}
