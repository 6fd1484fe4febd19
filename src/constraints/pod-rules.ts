import type { Pod } from "./book.js";
import type { Constraints, PodAffinity, PodTerm } from "./constraints.js";
import { type FindLabels, inAll, type PodQuery, peersOf, podsOf } from "./pod-query.js";
import { readSpread, type Spread } from "./spread.js";

/** Pods that are counted by one label of their nodes. */
export interface AffinityTerm {
  readonly topologyKey: string;
  readonly pods: PodQuery;
  /** Equal texts mean the same pods at the same label. */
  readonly text: string;
}

/** Neighbours whom a pod would like the more the higher the weight, or would not: below 0. */
export interface WeightedTerm extends AffinityTerm {
  readonly weight: number;
  /** What a node without the label counts. */
  readonly elsewhere: number;
}

/** What a pod's constraints say, ready to be asked. */
export interface PodRules {
  readonly constraints: Constraints;
  /** Equal for pods that fare alike, as far as that is their own affair. */
  readonly text: string;
  /** Required affinity: there have to be such pods at each of these labels. */
  readonly together: readonly AffinityTerm[];
  /** Required anti-affinity: there must be none. */
  readonly apart: readonly AffinityTerm[];
  readonly spread: readonly Spread[];
  readonly preferences: readonly WeightedTerm[];
}

const noRules = { text: "", constraints: {}, together: [], apart: [], spread: [], preferences: [] };

/** Reads what a pod says of itself. */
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
  const selves = all.map(({ pods }) => [pods.text, pods.matches(pod)]);
  const text = JSON.stringify([constraints, selves]);
  return { text, constraints, together, apart, spread, preferences };
}

/** Whether it matters to a pod who else stands where. */
export function hasInterPodRules({ together, apart, spread, preferences }: PodRules): boolean {
  return together.length + apart.length + spread.length + preferences.length > 0;
}

function termOf(topologyKey: string, pods: PodQuery): AffinityTerm {
  return { topologyKey, pods, text: JSON.stringify([topologyKey, pods.text]) };
}

function requiredBy(affinity: PodAffinity | undefined): readonly PodTerm[] {
  return affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

/** Only pods that all terms mean count for any of them. */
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

/** Spread that may be uneven weighs as much as the strongest wish. */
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
