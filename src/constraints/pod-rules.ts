import type { Pod } from "./book.js";
import type { Constraints, PodAffinity, PodTerm } from "./constraints.js";
import { type FindLabels, inAll, type PodQuery, peersOf, podsOf } from "./pod-query.js";
import { readSpread, type Spread } from "./spread.js";

/** A compiled pod affinity term. */
export interface AffinityTerm {
  readonly topologyKey: string;
  readonly pods: PodQuery;
  /** The cache key. */
  readonly text: string;
}

/** A preferred term. The weight is negative for anti-affinity. */
export interface WeightedTerm extends AffinityTerm {
  readonly weight: number;
  /** The score of a node without the label: 0, or a penalty for a preferred spread. */
  readonly elsewhere: number;
}

/** The compiled constraints of a pod. */
export interface PodRules {
  readonly constraints: Constraints;
  /** Equal for pods with equivalent constraints. */
  readonly text: string;
  /** Equal for pods that refuse the same nodes while their terms count no placed pod. */
  readonly nodesText: string;
  /** Required affinity. */
  readonly together: readonly AffinityTerm[];
  /** Required anti-affinity. */
  readonly apart: readonly AffinityTerm[];
  readonly spread: readonly Spread[];
  readonly preferences: readonly WeightedTerm[];
  /** Whether the pod has any of those four, so that its placement depends on other pods. */
  readonly isInterPod: boolean;
}

const noRules = {
  text: "[]",
  nodesText: "",
  constraints: {},
  together: [],
  apart: [],
  spread: [],
  preferences: [],
  isInterPod: false,
};

/** Compiles the constraints of a pod. */
export function readRules(pod: Pod, labelsOf: FindLabels): PodRules {
  if (pod.constraints == null) return noRules;
  const { nodeSelector, affinity, tolerations, topologySpreadConstraints } = pod.constraints;
  const constraints = { nodeSelector, affinity, tolerations, topologySpreadConstraints };
  const { podAffinity, podAntiAffinity } = affinity ?? {};
  const read = (term: PodTerm) => termOf(term.topologyKey, podsOf(term, pod, labelsOf));
  const together = allOf(requiredBy(podAffinity).map(read));
  const apart = requiredBy(podAntiAffinity).map(read);
  const spread = readSpread(pod, constraints);
  const preferences = [
    ...preferredBy(podAffinity, 1, read),
    ...preferredBy(podAntiAffinity, -1, read),
    ...softSpreadOf(pod, constraints),
  ];
  const all = [...together, ...apart, ...spread, ...preferences];
  // Whether the pod matches its own terms is part of `text`, because it decides whether the pod
  // adds to a skew, and whether it can be the first of an affinity group.
  const selves = all.map(({ pods }) => [pods.text, pods.matches(pod)]);
  const text = JSON.stringify([constraints, selves]);
  const nodesText = JSON.stringify([
    nodeSelector,
    affinity?.nodeAffinity,
    tolerations,
    spread.map(({ topologyKey, maxSkew, pods }) => [topologyKey, maxSkew, pods.matches(pod)]),
  ]);
  const isInterPod = all.length > 0;
  return { text, nodesText, constraints, together, apart, spread, preferences, isInterPod };
}

function termOf(topologyKey: string, pods: PodQuery): AffinityTerm {
  return { topologyKey, pods, text: JSON.stringify([topologyKey, pods.text]) };
}

function requiredBy(affinity: PodAffinity | undefined): readonly PodTerm[] {
  return affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

/** Makes each term count only the pods that match all terms, as Kubernetes does for affinity. */
function allOf(terms: readonly AffinityTerm[]): readonly AffinityTerm[] {
  const pods = inAll(terms.map((term) => term.pods));
  return terms.map(({ topologyKey }) => termOf(topologyKey, pods));
}

function preferredBy(
  affinity: PodAffinity | undefined,
  sign: 1 | -1,
  read: (term: PodTerm) => AffinityTerm,
): readonly WeightedTerm[] {
  const preferred = affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  return preferred.map(({ weight, podAffinityTerm }) => ({
    ...read(podAffinityTerm),
    weight: sign * weight,
    elsewhere: 0,
  }));
}

/** `ScheduleAnyway` acts as a preferred anti-affinity of the highest weight. */
function softSpreadOf(
  pod: Pod,
  { topologySpreadConstraints }: Constraints,
): readonly WeightedTerm[] {
  return (topologySpreadConstraints ?? [])
    .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway")
    .map((each) => ({
      ...termOf(each.topologyKey, peersOf(each, pod)),
      weight: -100,
      elsewhere: -100,
    }));
}
