// Where would the core place an application? These queries run the placement rules and ACLs on the
// rows of a partition, as a submission does, but create no queue.

import type { Identity } from "../core/contract/request-fields.js";
import { applicantOf, refuseUser } from "../core/flow/request/admit.js";
import { decideLeaf } from "../core/flow/request/decide-leaf.js";
import { findOwnQueue, submitterOf } from "../core/flow/request/size-queues.js";
import type { Submission } from "../core/model/application/application.js";
import type { Partition } from "../core/model/partition/partition.js";
import type { Queue } from "../core/model/queue/queue.js";

/** The path of the leaf for a request, which may not exist yet; undefined if no queue takes it. */
export function findLeaf(partition: Partition, request: Identity): string | undefined {
  const leaf = decideLeaf(partition, applicantOf(request));
  return typeof leaf === "string" ? leaf : undefined;
}

/**
 * The only queue with this name, at any depth. Dynamic queues count only if no configured leaf has
 * the name.
 */
export function findQueueNamed({ queues }: Partition, name: string): Queue | undefined {
  const suffix = `.${name.toLowerCase()}`;
  const named = [...queues.rows()].filter(({ path }) => path.endsWith(suffix));
  const configured = named.filter(({ settings }) => settings.managed);
  const hasLeaf = configured.some(({ settings }) => settings.kind === "leaf");
  const [queue, another] = hasLeaf ? configured : named;
  return another === undefined ? queue : undefined;
}

/** Why a request would be rejected for its user or by the placement rules; undefined: it is not. */
export function refusePlacement(partition: Partition, request: Identity): string | undefined {
  const applicant = applicantOf(request);
  const leaf = refuseUser(applicant.user) ?? decideLeaf(partition, applicant);
  return typeof leaf === "string" ? undefined : leaf.detail;
}

/** The existing queues that the placement of a request looks at, and so depends on. */
export function listConsultedQueues(partition: Partition, request: Identity): Queue[] {
  const consulted = new Set<Queue>();
  const get = (path: string): Queue | undefined => {
    const queue = partition.queues.get(path);
    if (queue !== undefined) consulted.add(queue);
    return queue;
  };
  decideLeaf({ placementRules: partition.placementRules, queues: { get } }, applicantOf(request));
  return [...consulted];
}

/** The queue that the namespace of an accepted application owns: its leaf, an ancestor, or none. */
export function findNamespaceQueue(
  partition: Partition,
  submission: Submission,
): string | undefined {
  return findOwnQueue(partition, submitterOf(submission), submission.queue);
}
