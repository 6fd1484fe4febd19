import type { Toleration } from "../../../constraints/constraints.js";
import type { NewPod } from "../../../kubernetes/offline/workloads/workload.js";

/**
 * The tolerations that every pod gets. They delay its eviction, and do not open a failing node to
 * it.
 */
const defaultKey = /^node\.kubernetes\.io\/(?:not-ready|unreachable)$/;

/**
 * Returns a function that gives a new pod the tolerations of its workload's exported pods, because
 * webhooks add tolerations to pods and not to their template. The pods that share the most labels
 * and containers with it count: a worker gets those of the workers, and not those of their
 * launcher.
 */
export function exportedTolerationsIn(
  pods: readonly NewPod[],
): (pod: NewPod) => readonly Toleration[] {
  const kinds = new Map<string, { tolerations: Toleration[]; traits: Set<string> }>();
  for (const pod of pods) {
    const tolerations = (pod.spec?.tolerations ?? []).filter(
      ({ key = "" }) => !defaultKey.test(key),
    );
    const kind = kinds.getOrInsertComputed(JSON.stringify(tolerations), () => ({
      tolerations,
      traits: new Set<string>(),
    }));
    for (const trait of traitsOf(pod)) kind.traits.add(trait);
  }
  return (pod) => {
    const own = traitsOf(pod);
    const scores = [...kinds.values()].map(
      ({ traits }) => own.filter((it) => traits.has(it)).length,
    );
    const best = scores.reduce((a, b) => Math.max(a, b), 0);
    return [...kinds.values()].flatMap(({ tolerations }, at) =>
      scores[at] === best ? tolerations : [],
    );
  };
}

/** Lists a pod's labels and container names, without the labels that only number the replicas. */
function traitsOf({ metadata, spec }: NewPod): string[] {
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !key.endsWith("index"));
  return [...labels.map(String), ...(spec?.containers ?? []).map(({ name }) => `${name}`)];
}
