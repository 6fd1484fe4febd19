import { regroupByFilter } from "../index/asks/ask-set.js";
import { markForReindex } from "../index/asks/reindex.js";
import type { ApplicationEntry, MemberEntry } from "../index/entries.js";
import { retryUnitSearches } from "../index/preemption/preemptor-rules.js";
import { chargeUser, discharge } from "../index/queues/usage.js";
import type { TerminationType } from "../model/application/allocation.js";
import { workloadTag } from "../model/application/tag-names.js";
import { requestedOf } from "../model/resources/amounts.js";
import { emitApplicationEvent } from "./member-events.js";

/** Counts an application among those of its partition, leaf and user. */
export function registerApplication(app: ApplicationEntry): void {
  app.partition.applications.set(app.submission.id, app);
  app.queue.applications.add(app);
  const workload = app.submission.tags[workloadTag];
  if (workload) app.queue.workloads.getOrInsertComputed(workload, () => new Set()).add(app);
  app.partition.requestedTypes.count(app.announcedSize.types, 1);
  chargeUser(app);
  emitQueueMembershipEvent(app, "add");
}

/** Undoes `registerApplication`, and takes the application off its group as well. */
export function unregisterApplication(app: ApplicationEntry): void {
  app.partition.applications.delete(app.submission.id);
  app.queue.applications.delete(app);
  const workload = app.submission.tags[workloadTag] ?? "";
  const parts = app.queue.workloads.get(workload);
  if (parts?.delete(app) && parts.size === 0) app.queue.workloads.delete(workload);
  // It may have been all that put the rest of its workload under a guarantee.
  if (parts?.size) retryUnitSearches(app.partition);
  app.partition.requestedTypes.count(app.announcedSize.types, -1);
  discharge(app);
  app.partition.note?.({
    kind: "application",
    change: "remove",
    detail: "DETAILS_NONE",
    objectID: app.submission.id,
  });
  emitQueueMembershipEvent(app, "remove");
}

function emitQueueMembershipEvent(
  { partition, queue, submission }: ApplicationEntry,
  change: "add" | "remove",
) {
  partition.note?.({
    kind: "queue",
    change,
    detail: "QUEUE_APP",
    objectID: queue.path,
    referenceID: submission.id,
  });
}

/** Adds a member to its application. */
export function joinApplication(member: MemberEntry): void {
  countUnevictable(member, 1);
  member.app.members.set(member.shape.key, member);
  member.app.partition.requestedTypes.count(requestedOf(member.size).types, 1);
  emitApplicationEvent(member, "add", "APP_REQUEST");
}

/** Undoes `joinApplication`. */
export function leaveApplication(member: MemberEntry, type: TerminationType): void {
  member.app.members.delete(member.shape.key);
  countUnevictable(member, -1);
  member.app.partition.requestedTypes.count(requestedOf(member.size).types, -1);
  emitApplicationEvent(member, "remove", type === "TIMEOUT" ? "REQUEST_TIMEOUT" : "REQUEST_CANCEL");
}

/**
 * Counts a member that no window can evict in or out of its application. Before a window that may
 * evict all its members, a job without a time limit counts with its predicted run time. So the
 * first and the last such member change which nodes the application's asks may use.
 */
function countUnevictable({ app, shape }: MemberEntry, one: 1 | -1): void {
  if (shape.requiredNode === null && shape.preemptionPolicy.neverPreempt !== true) return;
  app.unevictableCount += one;
  if (app.unevictableCount !== Math.max(0, one) || app.partition.windows.isEmpty) return;
  if (app.submission.predictedRunTimeMs === undefined) return;
  for (const ask of app.members.values())
    if (ask.askSet !== null && ask.conditions !== "") regroupByFilter("", ask);
  markForReindex(app);
  if (app.reservation !== null) app.partition.reservations.invalidate(app.reservation);
}
