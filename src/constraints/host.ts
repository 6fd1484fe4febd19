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
import { type AffinityTerm, hasInterPodRules, type PodRules, readRules } from "./pod-rules.js";
import { podsInTags } from "./tags.js";
import { type NodeInfo, TopologyCounts } from "./topology-counts.js";

const maxSharedConditions = 1000;

/**
 * Host callbacks that enforce pod constraints, for `advance`, `obstacles` and `Scheduler`. They
 * cache their counts, so create them once.
 *
 * @param book  default: pods are read from the tags of `podTags`, and node attributes are the
 * labels
 */
export function constraintsHost(book: Book = podsInTags()): ConditionsHost {
  const namespaces = new Namespaces(book);
  const rulesByPod = new WeakMap<Pod, PodRules>();
  const rulesOf = (pod: Pod): PodRules => {
    return rulesByPod.getOrInsertComputed(pod, () => readRules(pod, namespaces.labelsOf));
  };
  const byPartition = new Map<string, TopologyCounts>();
  return {
    conditionsOf: (ask, sites, replaced) => {
      const pod = book.podOf(ask);
      if (pod === null) return null;
      if (pod.unsupported != null) return refuseAll(pod.unsupported);
      const { partitionName } = sites;
      const topology = byPartition.getOrInsertComputed(
        partitionName,
        () => new TopologyCounts(book, rulesOf, namespaces),
      );
      const rules = rulesOf(pod);
      const hasPodRules = hasInterPodRules(rules);
      if (hasPodRules) topology.trackPods();
      topology.update(sites);
      // Most pods do not depend on other pods.
      const dependsOnPods = hasPodRules || topology.pods.hasAntiAffinities || pod.hostPorts != null;
      if (replaced !== null && dependsOnPods) topology.leaveOut(replaced.member, replaced.site);
      return conditionsOf(pod, rules, topology, book);
    },
  };
}

function refuseAll(reason: string): Conditions {
  return { key: JSON.stringify(reason), refuse: () => reason };
}

function conditionsOf(
  pod: Pod,
  rules: PodRules,
  topology: TopologyCounts,
  book: Book,
): Conditions | null {
  const { constraints, together, spread } = rules;
  const termsAgainstPod = topology.pods.antiAffinitiesAgainst(pod);
  const hasNoInterPodTerms = termsAgainstPod.length === 0 && !hasInterPodRules(rules);
  const ports = pod.hostPorts ?? [];
  if (hasNoInterPodTerms && topology.tainted + ports.length === 0 && !choosesNodes(constraints))
    return null;
  const ignoresMembers = hasNoInterPodTerms && ports.length === 0;
  const shared = ignoresMembers && topology.sharedConditions.get(rules.text);
  if (shared) return shared;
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

/** The parts are JSON, which has no line breaks. Quoting them again for each member is slow. */
function keyOf(
  rules: PodRules,
  termsAgainstPod: readonly AffinityTerm[],
  ports: NonNullable<Pod["hostPorts"]>,
): string {
  const key = termsAgainstPod.reduce((all, { text }) => `${all}\n${text}`, rules.text);
  return ports.length === 0 ? key : `${key}\nports ${JSON.stringify(ports)}`;
}

/** Undefined without preferences, so that the core can stop at the first feasible node. */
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

/** Placing a matching pod can satisfy an affinity or reduce a skew. */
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
