// The label `ganger/tenant` moves a namespace to ganger. Admission sends its new pods here, and the
// pods that another scheduler has bound are adopted: charged to a queue, repaired and preemptible.
// Adoption writes nothing, so a new leader agrees, and removing the label undoes it.

import { fieldKeys } from "../objects/parsing/field-keys.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { nobody } from "../objects/pods/read-user.js";
import type { ClusterBook } from "./cluster-book.js";
import { servesName } from "./scheduler-names.js";

/** Whether a namespace has been moved to ganger. */
export function isTenant({ namespaces }: ClusterBook, namespace: string): boolean {
  return namespaces.get(namespace)?.labels[fieldKeys.tenant] === "true";
}

/** Whether a pod names another scheduler. If it is in an application, it has been adopted. */
export function namesOtherScheduler({ settings }: ClusterBook, pod: PodFacts): boolean {
  return !servesName(settings, pod.schedulerName);
}

/**
 * Returns a pod as ganger schedules it, if it names ganger or is adopted; else undefined. An
 * adopted pod loses the fields that ganger cannot trust.
 */
export function findOwnFacts(book: ClusterBook, pod: PodFacts): PodFacts | undefined {
  if (!namesOtherScheduler(book, pod)) return pod;
  if (pod.nodeName === null || pod.isMirror) return undefined;
  // A pod that is being evicted stays adopted after the label is removed. Giving it back would
  // confirm its release, and the preemptor would look for another victim.
  if (!isTenant(book, pod.namespace) && !book.pods.get(pod.uid)?.releaseType) return undefined;
  // No policy has verified its user, and no binding of ganger has recorded its queue.
  const adopted = { ...pod, ugi: nobody, boundQueue: undefined };
  if (!pod.isPlaceholder) return adopted;
  // A placeholder is the other scheduler's to replace or delete. Until then it is charged like any
  // pod.
  const noGang = { isPlaceholder: false, gang: null, taskGroupName: null, podGroup: null };
  return { ...adopted, ...noGang, applicationID: `${pod.namespace}/Pod/${pod.name}/${pod.uid}` };
}
