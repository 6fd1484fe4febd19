// Whom ganger trusts. A user with the role `edit` writes the pods and PodGroups of a namespace, but
// not the Namespace, a PriorityClass or the queue file. So what a pod or group claims is a request,
// which is checked here against those three. docs/internals/trusted-fields.md lists who writes what.

import type { UserGroupInformation } from "../../core/contract/input.js";
import { confinedTag } from "../../core/model/application/tag-names.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { type PlacementRule, usesNamespace } from "../../core/model/partition/placement-rule.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import { quote } from "../objects/parsing/quote.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { type ClusterBook, groupKeyOf } from "./cluster-book.js";
import type { Pod } from "./entries.js";

/** The values of the two system classes. Every cluster has them, and any pod may name them. */
const systemPriorities = [2_000_000_000, 2_000_001_000];

function isPrivileged(book: ClusterBook, { namespace, priorityClassName }: PodFacts): boolean {
  return (
    namespace === "kube-system" ||
    book.namespaces.get(namespace)?.isPrivileged === true ||
    book.privilegedClasses.has(priorityClassName ?? "")
  );
}

/**
 * The node on which a DaemonSet pod may preempt regardless of guarantees. Null unless the pod is
 * privileged, because any pod can name a DaemonSet as its owner.
 */
export function grantedNodeOf(book: ClusterBook, pod: PodFacts): string | null {
  return pod.requiredNode !== null && isPrivileged(book, pod) ? pod.requiredNode : null;
}

/**
 * The priority of a pod, and whether it is preempted last. The class of its PodGroup can lower both
 * but not raise them, because a ResourceQuota on a priority class covers only pods.
 */
export function grantedPriorityOf(
  book: ClusterBook,
  pod: PodFacts,
): { readonly priority: number; readonly isSpared: boolean } {
  const own = pod.priorityClassName ?? "";
  const ofGroup = book.podGroups.get(groupKeyOf(pod))?.priorityClassName ?? "";
  const granted =
    systemPriorities.includes(pod.priority) && !isPrivileged(book, pod) ? 0 : pod.priority;
  return {
    priority: Math.min(granted, book.priorities.get(ofGroup) ?? granted),
    isSpared: book.sparedClasses.has(own) && book.sparedClasses.has(ofGroup || own),
  };
}

/** A warning if the class of a PodGroup is higher than that of one of these pods. */
export function findIgnoredPriority(book: ClusterBook, pods: Iterable<Pod>): string | undefined {
  for (const { facts } of pods) {
    const name = book.podGroups.get(groupKeyOf(facts))?.priorityClassName ?? "";
    if ((book.priorities.get(name) ?? facts.priority) <= facts.priority) continue;
    return (
      `PodGroup ${quote(facts.podGroup)}: the priority class ${quote(name)} is ignored, because ` +
      "a group cannot raise the priority of its pods. Create the job again with priorityClassName on them."
    );
  }
  return undefined;
}

/** The user of a pod's namespace or else the pod's own, which only admission control can verify. */
export function grantedUserOf(book: ClusterBook, pod: PodFacts): UserGroupInformation {
  return book.namespaces.get(pod.namespace)?.ugi ?? pod.ugi;
}

/** The tags of an application, with which the core checks the queue that its pods request. */
export function grantedTagsOf(book: ClusterBook, { namespace }: { namespace: string }): Texts {
  return { ...book.namespaces.get(namespace)?.tags, namespace, [confinedTag]: "true" };
}

/** The configured leaves, and parents of dynamic ones, that a pod of any namespace can request. */
export function findOpenQueues({ placementRules, queues }: Partition): readonly string[] {
  const isRequested = ({ name, parent }: PlacementRule): boolean =>
    name === "provided" || (parent !== null && isRequested(parent));
  if (!placementRules.some((rule) => isRequested(rule) && !usesNamespace(rule))) return [];
  const creates = placementRules.some(({ create }) => create);
  // A queue is not reported if it or an ancestor lists namespaces, even `*`, because that is the
  // administrator's decision.
  const isDecided = (path: string | null): boolean => {
    const settings = queues.get(path ?? "")?.settings;
    return settings !== undefined && (!!settings.submitNamespaces || isDecided(settings.parent));
  };
  return [...queues.rows()]
    .filter(({ settings }) => settings.managed && (creates || settings.kind === "leaf"))
    .flatMap(({ path }) => (isDecided(path) ? [] : path))
    .sort();
}
