// Checks a node against the rules that relate a pod to other pods: pod affinity, pod anti-affinity
// and topology spread.
//
// Each rule's `topologyKey` is the label of its domains. `TopologyCounts` counts the matching pods
// in each domain, and each check here only looks up the count for a node's domain.
//
// For example, two zones have 3 and 2 matching pods, and a spread rule has `maxSkew: 1`. A further
// matching pod is refused in the first zone, where it would make the difference 2.

import type { Pod } from "./book.js";
import type { DomainCounts } from "./domain-counts.js";
import type { AffinityTerm, PodRules, WeightedTerm } from "./pod-rules.js";
import { labelOf } from "./selectors.js";
import type { Spread } from "./spread.js";
import type { NodeInfo, TopologyCounts } from "./topology-counts.js";

/** Why other pods rule out a node; undefined if they do not. */
export type Check = (node: NodeInfo) => string | undefined;

/** Whether any placed pod matches a required anti-affinity term or spread rule of a pod. */
export function countsAnyPod({ apart, spread }: PodRules, topology: TopologyCounts): boolean {
  // A cheap test comes first, because the exact one creates a counter in a cache of limited size,
  // where thousands of waiting gangs would displace those in use.
  const hasMatch = (rule: AffinityTerm | Spread): boolean =>
    topology.pods.nodesWith(rule.pods.label).size > 0 && countsOf(rule, topology).size > 0;
  return apart.some(hasMatch) || spread.some(hasMatch);
}

/**
 * Builds the checks of a pod's required affinity, anti-affinity and spread, given the current
 * placements.
 *
 * @param banned  the anti-affinity terms of placed pods that match this pod
 */
export function checksOf(
  pod: Pod,
  { together, apart, spread }: PodRules,
  banned: readonly AffinityTerm[],
  topology: TopologyCounts,
): readonly Check[] {
  return [
    ...apart.map((rule) => checkAntiAffinity(rule, topology)),
    ...banned.map((term) => checkExistingAntiAffinity(term, topology)),
    ...(together.length > 0 ? [checkAffinity(pod, together, topology)] : []),
    ...spread.map((rule) => checkSpread(pod, rule, topology)),
  ];
}

/**
 * Scores a node by preferred terms. Each term contributes its weight in the domain with the most
 * matching pods, and proportionally less in the others.
 */
export function affinityScoreOf(
  preferences: readonly WeightedTerm[],
  topology: TopologyCounts,
): (node: NodeInfo) => number {
  const counters = preferences.map((term) => ({ ...term, domainCounts: countsOf(term, topology) }));
  return ({ labels }) =>
    counters.reduce((sum, { topologyKey, weight, elsewhere, domainCounts }) => {
      const value = labelOf(labels, topologyKey);
      if (value === undefined) return sum + elsewhere;
      return domainCounts.most === 0
        ? sum
        : sum + (weight * domainCounts.at(value)) / domainCounts.most;
    }, 0);
}

function checkAntiAffinity(rule: AffinityTerm, topology: TopologyCounts): Check {
  const reason = `pod anti-affinity over ${rule.topologyKey}`;
  return refuseWhereAny(rule.topologyKey, countsOf(rule, topology), reason);
}

/** Refuses the domains in which a placed pod has this anti-affinity term. */
function checkExistingAntiAffinity(term: AffinityTerm, topology: TopologyCounts): Check {
  const { topologyKey, text } = term;
  const domainCounts = topology.domainCounts({
    text: `ban ${text}`,
    valueAt: ({ labels }) => labelOf(labels, topologyKey),
    counts: (pod) => topology.namespaces.rulesOf(pod).apart.some((rule) => rule.text === text),
    findNodes: () => topology.pods.holdersOf(term),
  });
  return refuseWhereAny(
    topologyKey,
    domainCounts,
    `pod anti-affinity of existing pods over ${topologyKey}`,
  );
}

/** Refuses the domains with a count above 0. A node without the label is in no domain. */
function refuseWhereAny(topologyKey: string, domainCounts: DomainCounts, reason: string): Check {
  return ({ labels }) => {
    const value = labelOf(labels, topologyKey);
    return value !== undefined && domainCounts.at(value) > 0 ? reason : undefined;
  };
}

/**
 * Requires a matching pod in the node's domain, for each term. The first pod of a group with
 * affinity to itself may go to any domain, or the group could never start.
 */
function checkAffinity(pod: Pod, terms: readonly AffinityTerm[], topology: TopologyCounts): Check {
  const counters = terms.map((term) => ({ ...term, domainCounts: countsOf(term, topology) }));
  const isFirst =
    counters.every(({ domainCounts }) => domainCounts.most === 0) &&
    terms.every(({ pods }) => pods.matches(pod));
  return ({ labels }) => {
    const lacking = counters.find(({ topologyKey, domainCounts }) => {
      const value = labelOf(labels, topologyKey);
      return value === undefined || (!isFirst && domainCounts.at(value) === 0);
    });
    return lacking === undefined ? undefined : `pod affinity over ${lacking.topologyKey}`;
  };
}

/** Refuses the domains in which the pod would exceed the emptiest by more than `maxSkew`. */
function checkSpread(pod: Pod, rule: Spread, topology: TopologyCounts): Check {
  const { topologyKey, pods, maxSkew, minDomains } = rule;
  const domainCounts = countsOf(rule, topology);
  // The counter knows only the domains that have matching pods, so its `fewest` is right only if
  // those are all domains. Otherwise the minimum is 0.
  const isEverywhere = domainCounts.size >= Math.max(minDomains, topology.countDomains(rule));
  const fewest = isEverywhere ? domainCounts.fewest : 0;
  // This is the most pods that a domain may have already. The pod counts too if it matches.
  const most = maxSkew + fewest - (pods.matches(pod) ? 1 : 0);
  return ({ labels }) => {
    const value = labelOf(labels, topologyKey);
    if (value === undefined) return `no label ${topologyKey} to spread pods over`;
    return domainCounts.at(value) > most ? `topology spread over ${topologyKey}` : undefined;
  };
}

/** Counts a rule's pods by domain. A spread rule may leave out some nodes. */
function countsOf(rule: AffinityTerm | Spread, topology: TopologyCounts): DomainCounts {
  const { topologyKey, pods, text } = rule;
  const isCounted = "isCounted" in rule ? rule.isCounted : () => true;
  return topology.domainCounts({
    text,
    valueAt: (node) => (isCounted(node) ? labelOf(node.labels, topologyKey) : undefined),
    counts: pods.matches,
    findNodes: () => topology.pods.nodesWith(pods.label),
  });
}
