import { ascending } from "../../core/base/order.js";
import type { MemberName } from "../../core/model/application/claim.js";
import { sumOf } from "../../core/model/resources/amounts.js";
import type { WaitingJob } from "../../watch/status/waiting-jobs.js";
import { type ClusterBook, findPod } from "../cache/cluster-book.js";
import { firstOf } from "../cache/entries.js";
import { type WaitingPod, withAllNames } from "../reconcile/reports/waiting-pods.js";

/** The name of a member's pod. A placeholder without one goes by the pod that it was made for. */
export function podNameOf(book: ClusterBook, member: MemberName): string | undefined {
  const app = book.applications.get(member.applicationID);
  return findPod(book, member)?.facts.name ?? (app?.members.size ? firstOf(app).name : undefined);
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
