// This file lets the scheduler core enforce Kubernetes placement constraints: node selectors,
// taints, host ports, pod affinity and topology spread. The core knows none of these. It gets each
// ask's node filter and score from the callback `conditionsOf`.
//
// Most pods do not depend on other pods. For example, 1,000 workers with the same node selector
// share one `Conditions` object until a node is added, removed or relabelled.

import type { Conditions } from "../core/contract/host.js";
import type { Book, Pod } from "./book.js";
import { CacheableConditions } from "./cacheable-conditions.js";
import type { Constraints } from "./constraints.js";
import { firstAnswer } from "./first-answer.js";
import { refusePorts } from "./host-ports.js";
import { affinityScoreOf, type Check, checksOf, countsAnyPod } from "./inter-pod-checks.js";
import type { ConditionsHost } from "./join-hosts.js";
import { Namespaces } from "./namespaces.js";
import { refuseNode, scoreNode } from "./node-rules.js";
import type { AffinityTerm, PodRules } from "./pod-rules.js";
import { podsInTags } from "./tags.js";
import { type NodeInfo, TopologyCounts } from "./topology-counts.js";

const maxSharedConditions = 1000;

/**
 * Creates host callbacks that enforce pod constraints, for `advance`, `obstacles` and `Scheduler`.
 * They cache their counts, so create them once.
 *
 * @param book  the lister of pods and nodes. Default: pods are read from the tags that `podTags`
 *   writes, and the attributes of a node are its labels
 */
export function constraintsHost(book: Book = podsInTags()): ConditionsHost {
  const namespaces = new Namespaces(book);
  const byPartition = new Map<string, TopologyCounts>();
  return {
    conditionsOf: (ask, sites, replaced) => {
      const pod = book.podOf(ask);
      if (pod === null) return null;
      if (pod.unsupported != null) return refuseAll(pod.unsupported);
      const { partitionName } = sites;
      const topology = byPartition.getOrInsertComputed(
        partitionName,
        () => new TopologyCounts(book, namespaces),
      );
      topology.update(sites);
      const rules = namespaces.rulesOf(pod);
      if (rules.isInterPod) topology.trackPods(sites);
      const dependsOnPods =
        rules.isInterPod || topology.pods.hasAntiAffinities || pod.hostPorts != null;
      // Leaving the placeholder out costs a recount, so it is done only if other pods matter.
      if (replaced !== null && dependsOnPods) topology.leaveOut(replaced.member, replaced.site);
      return conditionsOf(pod, rules, topology, book);
    },
  };
}

function refuseAll(reason: string): Conditions {
  return { key: JSON.stringify(reason), refuse: () => reason };
}

/**
 * Builds the node filter and score of a pod. Returns null if nothing restricts or ranks the nodes.
 */
function conditionsOf(
  pod: Pod,
  rules: PodRules,
  topology: TopologyCounts,
  book: Book,
): Conditions | null {
  const { constraints, together, spread } = rules;
  // The required anti-affinity of a placed pod also keeps this pod away.
  const termsAgainstPod = topology.pods.antiAffinitiesAgainst(pod);
  const hasNoInterPodTerms = termsAgainstPod.length === 0 && !rules.isInterPod;
  const ports = pod.hostPorts ?? [];
  if (hasNoInterPodTerms && topology.tainted + ports.length === 0 && !choosesNodes(constraints))
    return null;
  const ignoresMembers = hasNoInterPodTerms && ports.length === 0;
  const shared = ignoresMembers && topology.sharedConditions.get(rules.text);
  if (shared) return shared;
  // The checks against other pods are costly, so they are built only when a node first passes the
  // tests of labels, taints and ports.
  let checks: readonly Check[] | undefined;
  const refuse = (node: NodeInfo) => {
    const reason = refuseNode(constraints, node) ?? refusePorts(ports, node.pods);
    if (reason !== undefined || hasNoInterPodTerms) return reason;
    checks ??= checksOf(pod, rules, termsAgainstPod, topology);
    return firstAnswer(checks, (check) => check(node));
  };
  const hasOnlyOwnRules = termsAgainstPod.length + ports.length === 0;
  const conditions: Conditions = {
    key: keyOf(rules, termsAgainstPod, ports),
    heeds: requeueHintOf([...together, ...spread], book),
    ignoresMembers,
    refuse: ({ id }) => {
      const node = topology.nodes.get(id);
      return node === undefined ? "the node is gone" : refuse(node);
    },
    score: scoreBy(rules, topology),
  };
  // This key does not change when pods are placed, so it is given out only while no placed pod can
  // affect an answer.
  const cacheKey = `${topology.nodesVersion} ${rules.nodesText}`;
  const cacheable = new CacheableConditions(conditions, () =>
    hasOnlyOwnRules && together.length === 0 && !countsAnyPod(rules, topology)
      ? cacheKey
      : undefined,
  );
  if (topology.sharedConditions.size >= maxSharedConditions) topology.sharedConditions.clear();
  if (ignoresMembers) topology.sharedConditions.set(rules.text, cacheable);
  return cacheable;
}

/**
 * Builds `Conditions.key`. Its parts are JSON texts. They are joined with line breaks, which JSON
 * lacks, because encoding them again for each pod would be slow.
 */
function keyOf(
  rules: PodRules,
  termsAgainstPod: readonly AffinityTerm[],
  ports: NonNullable<Pod["hostPorts"]>,
): string {
  const key = termsAgainstPod.reduce((all, { text }) => `${all}\n${text}`, rules.text);
  return ports.length === 0 ? key : `${key}\nports ${JSON.stringify(ports)}`;
}

/**
 * Builds the score of a node from preferred affinities and spread, and from `PreferNoSchedule`
 * taints. Returns undefined if there are none, so that the core can stop at the first feasible
 * node.
 */
function scoreBy(
  { constraints, preferences }: PodRules,
  topology: TopologyCounts,
): Conditions["score"] {
  const { nodeAffinity } = constraints.affinity ?? {};
  const preferred = nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  if (preferences.length + preferred.length + topology.softTainted === 0) return undefined;
  let affinityScore: ((node: NodeInfo) => number) | undefined;
  return ({ id }) => {
    const node = topology.nodes.get(id);
    if (node === undefined) return 0;
    affinityScore ??= affinityScoreOf(preferences, topology);
    return scoreNode(constraints, node) + affinityScore(node);
  };
}

function choosesNodes({ nodeSelector, affinity }: Constraints): boolean {
  return nodeSelector != null || affinity?.nodeAffinity != null;
}

/**
 * Builds `Conditions.heeds`. Placing a pod that matches a rule can satisfy an affinity or reduce a
 * skew. Returns undefined without such rules, because no placement can then help.
 */
function requeueHintOf(
  rules: readonly Pick<AffinityTerm, "pods">[],
  book: Book,
): Conditions["heeds"] {
  if (rules.length === 0) return undefined;
  return (member) => {
    const pod = book.podOf(member);
    return pod !== null && rules.some(({ pods }) => pods.matches(pod));
  };
}
