import type { Texts } from "../parsing/object-meta.js";

/** The annotations that keep Karpenter and Cluster Autoscaler from evicting a pod to scale down. */
export const protection: Texts = Object.freeze({
  "karpenter.sh/do-not-disrupt": "true",
  "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
});

const entries = Object.entries(protection);

/** Whether a pod gives either of these annotations another value. */
export function declinesProtection(annotations: Texts): boolean {
  return entries.some(([key, value]) => (annotations[key] ?? value) !== value);
}
