import { ascending } from "../../core/base/order.js";
import type { MemberName } from "../../core/model/application/claim.js";
import { sumOf } from "../../core/model/resources/amounts.js";
import type { NodeProblem, WaitingJob } from "../../watch/status/host-details.js";
import { type ClusterBook, findPod } from "../cache/cluster-book.js";
import { firstOf } from "../cache/entries.js";
import { type WaitingPod, withAllNames } from "../reconcile/reports/waiting-pods.js";

/** The name of a member's pod. A placeholder without one goes by the pod that it was made for. */
export function podNameOf(book: ClusterBook, member: MemberName): string | undefined {
  const app = book.applications.get(member.applicationID);
  return findPod(book, member)?.facts.name ?? (app?.members.size ? firstOf(app).name : undefined);
}

/** The name of an application that is named after an object: its id without the object's UID. */
export function jobNameOf(applicationID: string): string | undefined {
  return /^([^/]+\/[^/]+\/[^/]+)\/[^/]+$/.exec(applicationID)?.[1];
}

/** The prefix of the taints by which Kubernetes reports a node's condition, such as `not-ready`. */
const conditionPrefix = "node.kubernetes.io/";

/** The nodes that are cordoned or unhealthy, or that some pods stay off after failures there. */
export function listNodeProblems(book: ClusterBook): NodeProblem[] {
  const refusals = Map.groupBy(book.refusals.listActive(), ({ nodeName }) => nodeName);
  return [...book.nodes.values()].flatMap(({ name, facts }) => {
    if (facts === null) return [];
    const states = facts.taints
      .filter(({ key }) => key.startsWith(conditionPrefix))
      .map(({ key }) => key.slice(conditionPrefix.length).replace("unschedulable", "cordoned"));
    const reasons = (refusals.get(name) ?? []).map((it) => `namespace ${it.namespace}: ${it.text}`);
    if (states.length + reasons.length === 0) return [];
    return { nodeID: name, state: [...new Set(states)].join(", ") || "open", reasons };
  });
}

/** The applications whose pending pods the core has not been sent, oldest first. */
export function listUnsubmitted(book: ClusterBook, waiting: readonly WaitingPod[]): WaitingJob[] {
  const unsent = waiting.flatMap((each) => {
    const pod = book.pods.get(each.uid);
    return pod && pod.inCore.as !== "ask" ? { ...withAllNames(each), facts: pod.facts } : [];
  });
  return [...Map.groupBy(unsent, ({ facts }) => facts.applicationID).values()]
    .flatMap((pods) => {
      const [first] = pods;
      if (first === undefined) return [];
      const { facts, queue, name, sentence } = first;
      return {
        applicationID: facts.applicationID,
        queueName: queue,
        user: facts.ugi.user,
        submittedAt: facts.createdAt,
        pendingResource: sumOf(pods.map((pod) => pod.facts.resources)),
        explanation: `Pod "${name}" is pending: ${sentence.replace(/\.$/, "")}.`,
      };
    })
    .sort(ascending(({ submittedAt }) => submittedAt));
}
