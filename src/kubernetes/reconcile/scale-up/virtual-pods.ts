// Builds the pods with which ganger asks a node autoscaler for capacity. A *virtual pod* is never
// created. It is the template of a CapacityBuffer, for whose replicas the autoscaler adds or keeps
// nodes. It starts as a copy of a real pod's size and constraints.
//
// Narrowing its choice of nodes rests on the form of a required node affinity: a node must match
// one of its *terms*, and all the expressions of that term. So requiring "zone a or zone b" of a
// pod that needs "A100 or H100" gives four terms, one for each pair.

import type { NodeAffinity, NodeSelectorTerm } from "../../../constraints/constraints.js";
import type { Constraints, Pod } from "../../../constraints/index.js";
import { addCount } from "../../../constraints/placed-pods.js";
import { hashOf } from "../../../core/base/hash.js";
import type { Resources } from "../../../core/model/resources/resources.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import { type PauseSettings, pausePodSpec } from "../../objects/pods/pause-pod.js";
import type { Attempt } from "../../objects/read-buffer.js";
import { requiredTermsOf } from "../flavors.js";

/** A pod that exists only in an autoscaler's simulation. */
export interface VirtualPod extends Pod {
  readonly resources: Resources;
}

/** Equal virtual pods of one application: a CapacityBuffer and its PodTemplate. */
export interface Buffer {
  readonly applicationID: string;
  readonly namespace: string;
  /** Changes with the template, and is the same under every leader. */
  readonly name: string;
  /** The template of a pause pod. */
  readonly template: object;
  readonly replicas: number;
  readonly attempt?: Attempt;
}

/** The label that names a node. */
export const hostnameKey = "kubernetes.io/hostname";

/**
 * The most terms of a node affinity, since each `requiring` multiplies them. Dropping some only
 * narrows the choice of nodes.
 */
const maxTerms = 16;

/** A pod whose node must also match one of these terms, if there are any. */
export function requiring(pod: VirtualPod, terms: readonly NodeSelectorTerm[] = []): VirtualPod {
  if (terms.length === 0) return pod;
  const { nodeAffinity } = pod.constraints?.affinity ?? {};
  const own = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const nodeSelectorTerms = (own?.nodeSelectorTerms ?? [{}])
    .flatMap((ownTerm) =>
      terms.map((term) => ({
        ...ownTerm,
        matchExpressions: [...(ownTerm.matchExpressions ?? []), ...(term.matchExpressions ?? [])],
      })),
    )
    .slice(0, maxTerms);
  return withAffinity(pod, {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  });
}

/** A pod with a part of its node affinity replaced. */
export function withAffinity(pod: VirtualPod, part: NodeAffinity): VirtualPod {
  const { affinity } = pod.constraints ?? {};
  const nodeAffinity = { ...affinity?.nodeAffinity, ...part };
  return { ...pod, constraints: { ...pod.constraints, affinity: { ...affinity, nodeAffinity } } };
}

/**
 * A pod whose node must also meet what its peers require of certain labels. When this pod alone is
 * requested first, its node then lies in a topology domain, such as a zone, that the peers can use.
 *
 * @param isShared  whether all the peers' nodes will have the same value for a label key
 */
export function requiringLike(
  pod: VirtualPod,
  peers: readonly VirtualPod[],
  isShared: (key: string) => boolean,
): VirtualPod {
  const termsOf = ({ constraints }: VirtualPod): readonly NodeSelectorTerm[] => {
    const terms = requiredTermsOf(constraints ?? {}).map((term) => ({
      matchExpressions: term.filter(({ key }) => isShared(key)),
    }));
    // A term without such labels is met in any domain, so that pod does not restrict the choice.
    return terms.every(({ matchExpressions }) => matchExpressions.length > 0) ? terms : [];
  };
  // Each distinct requirement is added once, and the pod's own not again.
  const distinct = new Map(peers.map(termsOf).map((terms) => [JSON.stringify(terms), terms]));
  distinct.delete(JSON.stringify(termsOf(pod)));
  return [...distinct.values()].reduce(requiring, pod);
}

/** A pod whose node must also have these labels. */
export function selecting(pod: VirtualPod, labels: Texts): VirtualPod {
  const nodeSelector = { ...pod.constraints?.nodeSelector, ...labels };
  return { ...pod, constraints: { ...pod.constraints, nodeSelector } };
}

/** A pod whose node must lack at least one of these labels. */
export function avoiding(pod: VirtualPod, labels: Texts): VirtualPod {
  return requiring(
    pod,
    Object.entries(labels).map(([key, value]) => termOf(key, "NotIn", [value])),
  );
}

/** A term of one expression. */
export function termOf(
  key: string,
  operator: string,
  values?: readonly string[],
): NodeSelectorTerm {
  return { matchExpressions: [{ key, operator, values }] };
}

/**
 * A term that selects (`In`) or excludes (`NotIn`) nodes by their hostnames, as a list that is
 * empty without nodes.
 *
 * @param nodes  the labels of each node
 */
export function hostTerms(operator: "In" | "NotIn", nodes: readonly Texts[]): NodeSelectorTerm[] {
  const hosts = new Set(nodes.flatMap((labels) => labels[hostnameKey] ?? []));
  return hosts.size === 0 ? [] : [termOf(hostnameKey, operator, [...hosts].sort())];
}

/**
 * Merges virtual pods with the same namespace and template into one buffer each. Eight equal
 * workers and a launcher become two buffers, with 8 replicas and 1.
 */
export function toBuffers(
  applicationID: string,
  pods: readonly VirtualPod[],
  settings: PauseSettings,
): Buffer[] {
  const counts = new Map<string, number>();
  for (const pod of pods)
    addCount(
      counts,
      JSON.stringify([pod.namespace, templateOf(pod, settings)], withoutLabelKeys),
      1,
    );
  const hex = (text: string): string => (hashOf(text) >>> 0).toString(16).padStart(8, "0");
  return [...counts].map(([text, replicas]) => {
    const [namespace, template]: [string, object] = JSON.parse(text);
    const name = `ganger-${hex(applicationID)}-${hex(applicationID + text)}`;
    return { applicationID, namespace, name, template, replicas };
  });
}

/**
 * A replacer for `JSON.stringify` that drops `matchLabelKeys` and `mismatchLabelKeys`. The API
 * server has merged these into a real pod's selectors, and refuses a template with both.
 */
function withoutLabelKeys(key: string, value: unknown): unknown {
  return key === "matchLabelKeys" || key === "mismatchLabelKeys" ? undefined : value;
}

function templateOf(pod: VirtualPod, settings: PauseSettings): object {
  return {
    metadata: { labels: selectedLabels(pod.labels ?? {}, pod.constraints ?? {}) },
    spec: pausePodSpec(pod, pod.resources, settings),
  };
}

/**
 * Keeps only the labels that the pod's own affinity and spread rules mention. Other labels, such as
 * an index, would give each member a buffer of its own.
 */
function selectedLabels(
  labels: Texts,
  { affinity, topologySpreadConstraints }: Constraints,
): Texts {
  const rules = JSON.stringify([affinity, topologySpreadConstraints]);
  return Object.fromEntries(Object.entries(labels).filter(([key]) => rules.includes(`"${key}"`)));
}
