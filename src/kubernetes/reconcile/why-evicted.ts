import type { Preemption, Release } from "../../core/contract/response.js";
import { type ClusterBook, findPod } from "../cache/cluster-book.js";

const causes: Readonly<Record<Preemption["rule"], string>> = {
  guarantee: "its queue is below its guarantee",
  "fair-share": "its queue is below its fair share",
  consolidation: "this pod is moved to make space for it",
  priority: "it has a higher priority",
  "required-node": "it can run only on this node",
  quota: "the queue is above its maximum",
  "degraded-gang": "the gang stayed below its minimum for its whole grace period",
};

/** The message for an evicted pod: the preemptor, the queue and the rule. */
export function whyEvicted(book: ClusterBook, { message, preemption }: Release): string {
  if (preemption === undefined) return message;
  const { rule, queue, ask } = preemption;
  const cause = `${causes[rule]} (queue ${queue}, rule ${rule})`;
  if (ask === null) return cause;
  const pod = findPod(book, ask)?.facts;
  const preemptor = pod
    ? `pod "${pod.namespace}/${pod.name}"`
    : `application "${ask.applicationID}"`;
  return `preempted by ${preemptor}: ${cause}`;
}
