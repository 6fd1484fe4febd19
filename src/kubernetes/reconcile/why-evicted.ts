import type { Release } from "../../core/contract/response.js";
import { preemptionCauses } from "../../watch/preemptions.js";
import { type ClusterBook, findPod } from "../cache/cluster-book.js";

/** The message for an evicted pod: the preemptor, the queue and the rule. */
export function whyEvicted(book: ClusterBook, { message, preemption }: Release): string {
  if (preemption === undefined) return message;
  const { rule, queue, ask } = preemption;
  const cause = `${preemptionCauses[rule]} (queue ${queue}, rule ${rule})`;
  if (ask === null) return cause;
  const pod = findPod(book, ask)?.facts;
  const preemptor = pod
    ? `pod "${pod.namespace}/${pod.name}"`
    : `application "${ask.applicationID}"`;
  return `preempted by ${preemptor}: ${cause}`;
}
