// This file lets the scheduler core enforce Kubernetes placement constraints: node selectors,
// taints, host ports, pod affinity and topology spread. The core knows none of these. It calls the
// callback `conditionsOf` of its host (the program around it) once for each attempt to place an
// ask, which is a request for one pod. The answer is the ask's `Conditions`: a node filter, a node
// score, and keys that tell the core which answers it may reuse. Null means that any node will do.
//
// Each call looks the pod up in the `Book`, which is the caller's lister of pods and nodes. It then
// brings `TopologyCounts`, a cache of the pods on each node, up to date, and builds the conditions.
// Most pods do not depend on other pods. For example, 1,000 workers with the same node selector
// share one `Conditions` object until a node is added, removed or relabelled.
//
// In a pod's compiled rules, `together` is its required pod affinity, `spread` its required
// topology spread, and `preferences` its preferred pod affinity, anti-affinity and spread.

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
import { type AffinityTerm, type PodRules, readRules } from "./pod-rules.js";
import { podsInTags } from "./tags.js";
import { type NodeInfo, TopologyCounts } from "./topology-counts.js";

/** The cache of shared conditions is emptied when it has this many entries. */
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
  const rulesByPod = new WeakMap<Pod, PodRules>();
  const rulesOf = (pod: Pod): PodRules => {
    return rulesByPod.getOrInsertComputed(pod, () => readRules(pod, namespaces.labelsOf));
  };
  const byPartition = new Map<string, TopologyCounts>();
  return {
    // `sites` are the nodes of the partition, each with the members that the core has placed on it.
    conditionsOf: (ask, sites, replaced) => {
      const pod = book.podOf(ask);
      // An ask for which the book has no pod has no constraints.
      if (pod === null) return null;
      // `unsupported` is the book's reason why this pod cannot be scheduled on any node.
      if (pod.unsupported != null) return refuseAll(pod.unsupported);
      const { partitionName } = sites;
      const topology = byPartition.getOrInsertComputed(
        partitionName,
        () => new TopologyCounts(book, rulesOf, namespaces),
      );
      const rules = rulesOf(pod);
      // Changes to the labels of placed pods are tracked only once some pod depends on them.
      if (rules.isInterPod) topology.trackPods();
      topology.update(sites);
      // Other pods matter if this pod has rules about them, if a placed pod has an anti-affinity,
      // or if this pod needs host ports.
      const dependsOnPods =
        rules.isInterPod || topology.pods.hasAntiAffinities || pod.hostPorts != null;
      // A placeholder is a pod that keeps capacity for a later one. If this ask replaces a
      // placeholder (`replaced`), it must not conflict with it, so the placeholder is left out of
      // the counts. That costs a recount, and is therefore done only if other pods matter.
      if (replaced !== null && dependsOnPods) topology.leaveOut(replaced.member, replaced.site);
      return conditionsOf(pod, rules, topology, book);
    },
  };
}

/** Conditions that refuse every node with the same reason. */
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
  // Shortcut 1: any node will do. No rule links this pod to other pods, no node has a taint
  // (`tainted` counts those), and the pod has no host port, node selector or node affinity.
  if (hasNoInterPodTerms && topology.tainted + ports.length === 0 && !choosesNodes(constraints))
    return null;
  // Shortcut 2: the conditions read only the labels and taints of nodes, and not the pods on them
  // (their "members"). All pods with equal rules (`rules.text`) can then share one object.
  const ignoresMembers = hasNoInterPodTerms && ports.length === 0;
  const shared = ignoresMembers && topology.sharedConditions.get(rules.text);
  if (shared) return shared;
  // Otherwise, build the filter, which returns why a node is refused, or undefined. It first tests
  // labels, taints and ports. The `checks` against other pods are costly, so they are built only
  // when a node first passes those tests.
  let checks: readonly Check[] | undefined;
  const refuse = (node: NodeInfo) => {
    const reason = refuseNode(constraints, node) ?? refusePorts(ports, node.pods);
    // The node is refused already, or there is nothing more to check.
    if (reason !== undefined || hasNoInterPodTerms) return reason;
    checks ??= checksOf(pod, rules, termsAgainstPod, topology);
    return firstAnswer(checks, (check) => check(node));
  };
  // Whether other pods matter only through this pod's own affinity and spread rules: no placed pod
  // has an anti-affinity against it, and it has no host port that one could occupy.
  const hasOnlyOwnRules = termsAgainstPod.length + ports.length === 0;
  const conditions: Conditions = {
    key: keyOf(rules, termsAgainstPod, ports),
    // Says which placements of other pods could make a refused node acceptable.
    heeds: requeueHintOf([...together, ...spread], book),
    ignoresMembers,
    refuse: ({ id }) => {
      const node = topology.nodes.get(id);
      return node === undefined ? "the node is gone" : refuse(node);
    },
    score: scoreBy(rules, topology),
  };
  // With a cache key, the core keeps the filter's answers between calls. This key changes with the
  // nodes, their labels and their taints (`nodesVersion`), and with the pod's rules about nodes
  // (`nodesText`), but not when pods are placed.
  const cacheKey = `${topology.nodesVersion} ${rules.nodesText}`;
  // The callback therefore gives out the key only while no placed pod can affect an answer: the pod
  // has only its own rules, none of them is a required affinity (`together`), and its anti-affinity
  // and spread match no placed pod yet (`countsAnyPod`). Undefined forbids caching.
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
 * Builds a key that is equal for pods which every node treats alike, so that the core need not try
 * the rest once one is unschedulable. The parts are JSON texts. They are joined with line breaks,
 * which JSON lacks, because encoding them again for each pod would be slow.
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
  // There is no preference about pods, none about nodes, and no node with such a taint
  // (`softTainted` counts those).
  if (preferences.length + preferred.length + topology.softTainted === 0) return undefined;
  let affinityScore: ((node: NodeInfo) => number) | undefined;
  return ({ id }) => {
    const node = topology.nodes.get(id);
    if (node === undefined) return 0;
    affinityScore ??= affinityScoreOf(preferences, topology);
    return scoreNode(constraints, node) + affinityScore(node);
  };
}

/** Whether a pod has a node selector or a node affinity. */
function choosesNodes({ nodeSelector, affinity }: Constraints): boolean {
  return nodeSelector != null || affinity?.nodeAffinity != null;
}

/**
 * Builds the test that tells the core to try a refused pod again after another member is placed.
 * Placing a pod that matches a rule can satisfy an affinity or reduce a skew. Returns undefined
 * without such rules, because no placement can then help.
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
