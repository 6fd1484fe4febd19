import type { Machine, Pod, PodTerm } from "../../src/constraints/index.js";

/** A pod and its node. */
export interface Standing {
  readonly pod: Pod;
  readonly nodeID: string;
}

/**
 * Whether a pod may stand on a node, read off the plain lists in the words of the Kubernetes
 * documentation. Selectors are `matchLabels` alone, all pods are of one namespace.
 */
export function mayStand(
  pod: Pod,
  nodeID: string,
  nodes: Readonly<Record<string, Machine>>,
  standing: readonly Standing[],
): boolean {
  const at = (id: string, key: string) => nodes[id]?.labels[key];
  const near = (key: string) =>
    standing.filter(
      (each) => at(nodeID, key) !== undefined && at(each.nodeID, key) === at(nodeID, key),
    );
  const {
    nodeSelector = {},
    tolerations = [],
    topologySpreadConstraints = [],
  } = pod.constraints ?? {};
  const isSelected = (id: string) =>
    Object.entries(nodeSelector).every(([key, value]) => at(id, key) === value);
  const isTolerated = (nodes[nodeID]?.taints ?? []).every(
    (taint) =>
      taint.effect === "PreferNoSchedule" || tolerations.some(({ key }) => key === taint.key),
  );

  const isApart =
    apartOf(pod).every((term) => !near(term.topologyKey).some((each) => means(term, each.pod))) &&
    standing.every(({ pod: other, nodeID: id }) =>
      apartOf(other).every(
        ({ topologyKey: key, ...term }) =>
          !means(term, pod) || at(id, key) === undefined || at(id, key) !== at(nodeID, key),
      ),
    );

  const terms =
    pod.constraints?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const together = terms ?? [];
  const meansAll = (other: Pod) => together.every((term) => means(term, other));
  const friends = standing.filter(
    (each) =>
      meansAll(each.pod) &&
      together.some((term) => at(each.nodeID, term.topologyKey) !== undefined),
  );
  const isFirst = friends.length === 0 && meansAll(pod);
  const isTogether = together.every(
    ({ topologyKey: key }) =>
      at(nodeID, key) !== undefined && (isFirst || near(key).some((each) => meansAll(each.pod))),
  );

  const hard = topologySpreadConstraints.filter(
    (each) => each.whenUnsatisfiable === "DoNotSchedule",
  );
  const counted = Object.keys(nodes).filter(
    (id) => isSelected(id) && hard.every((each) => at(id, each.topologyKey) !== undefined),
  );
  const isSpread = hard.every((each) => {
    const { topologyKey: key, maxSkew, minDomains = 1 } = each;
    const values = new Set(counted.map((id) => at(id, key)));
    const countAt = (value: string | undefined) =>
      standing.filter(
        (other) =>
          counted.includes(other.nodeID) &&
          at(other.nodeID, key) === value &&
          means(each, other.pod),
      ).length;
    const fewest = values.size < minDomains ? 0 : Math.min(...[...values].map(countAt));
    const own = means(each, pod) ? 1 : 0;
    return at(nodeID, key) !== undefined && countAt(at(nodeID, key)) + own - fewest <= maxSkew;
  });

  return isSelected(nodeID) && isTolerated && isApart && isTogether && isSpread;
}

function apartOf(pod: Pod): readonly PodTerm[] {
  const { podAntiAffinity } = pod.constraints?.affinity ?? {};
  return podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

function means({ labelSelector }: Pick<PodTerm, "labelSelector">, { labels = {} }: Pod): boolean {
  if (labelSelector === undefined) return false;
  return Object.entries(labelSelector.matchLabels ?? {}).every(
    ([key, value]) => labels[key] === value,
  );
}
