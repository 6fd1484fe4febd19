import type { Effect, NewAllocation, Release } from "../../core/contract/response.js";
import type { TerminationType } from "../../core/model/application/allocation.js";
import { isTerminal } from "../../core/model/profile/life-cycle.js";
import type { Action } from "./action.js";
import { retryRefused } from "./apply-change.js";
import { type Application, type ClusterBook, findPod, nothing, type Pod } from "./cluster-book.js";
import { forget, loseRoom, makePod } from "./reconcile-application.js";
import { bind } from "./reconcile-pod.js";
import { whyEvicted } from "./why-evicted.js";

/** What the cluster has to see after these answers of the core, in their order. */
export function toActions(book: ClusterBook, effects: readonly Effect[]): readonly Action[] {
  for (const effect of effects) hear(book, effect);
  return book.actions.splice(0);
}

function hear(book: ClusterBook, effect: Effect): void {
  switch (effect.kind) {
    case "rejectedApplication":
      return refuse(book.applications.get(effect.applicationID), effect.reason);
    case "updatedApplication":
      if (!isTerminal(effect.state)) return;
      return end(book, book.applications.get(effect.applicationID));
    case "newAllocation":
      return take(book, effect);
    case "rejectedAllocation":
      return refusePod(book, findPod(book, effect), effect.reason);
    case "releasedAllocations":
    case "releasedAllocationAsks":
      for (const release of effect.releases) letGo(book, release);
      return;
    case "acceptedConfig":
      book.hasQueues = true;
      book.queuesFault = null;
      return retryRefused(book);
    case "rejectedConfig":
      if (!book.hasQueues) book.queuesFault = effect.reason;
      book.actions.push({ kind: "report", about: "queues", reason: effect.reason });
      return;
    case "rejectedNode":
      book.actions.push({ kind: "report", about: "node", reason: effect.reason });
      return;
    case "acceptedApplication":
      return showMembers(book, book.applications.get(effect.applicationID));
    case "acceptedNode":
      return;
  }
}

/** An autoscaler has to see a pod for each member. */
function showMembers(book: ClusterBook, app: Application | undefined): void {
  if (app === undefined || book.settings.startGate !== "quota") return;
  for (const seat of app.seats.values()) {
    if (seat.needsPod && !app.placeholders.has(seat.name)) makePod(book, app, seat, null);
  }
}

function refuse(app: Application | undefined, reason: string): void {
  if (app === undefined) return;
  app.state = "refused";
  app.refusal = reason;
  app.seats.clear();
}

/** Whoever is left of it, or comes, starts anew. */
function end(book: ClusterBook, app: Application | undefined): void {
  if (app === undefined) return;
  forget(book, app);
  book.restless.applications.add(app);
}

function take(book: ClusterBook, allocation: NewAllocation): void {
  const { applicationID, allocationKey, nodeID: nodeName } = allocation;
  const pod = findPod(book, allocation);
  if (pod !== undefined) return bind(book, pod, nodeName);
  const app = book.applications.get(applicationID);
  const seat = app?.seats.get(allocationKey);
  if (app === undefined || !seat?.needsPod) return;
  if (book.settings.startGate === "fit") makePod(book, app, seat, nodeName);
  else app.early.set(seat.name, nodeName);
}

function refusePod(book: ClusterBook, pod: Pod | undefined, reason: string): void {
  if (pod === undefined) return;
  // Where the whole application is refused, that is the reason.
  if (pod.application?.state === "open") pod.refusal = reason;
  loseRoom(book, pod);
}

/** The core wants something to go, or says that it has let it go. */
function letGo(book: ClusterBook, release: Release): void {
  const { applicationID, allocationKey, terminationType } = release;
  const pod = findPod(book, release);
  if (terminationType === "STOPPED_BY_RM") {
    if (pod !== undefined) loseRoom(book, pod);
    return;
  }
  if (pod === undefined) {
    // A seat in the books alone goes as soon as it is to go.
    book.applications.get(applicationID)?.seats.delete(allocationKey);
    const answer = { applicationID, allocationKey, terminationType };
    book.answers.push({ kind: "releaseAllocation", ...answer });
    return;
  }
  pod.leaves = terminationType;
  if (pod.held.as === "ask") pod.held = nothing;
  book.actions.push(farewell(pod, terminationType, whyEvicted(book, release)));
}

function farewell({ facts: pod }: Pod, type: TerminationType, reason: string): Action {
  // It may be on its way to its node.
  if (type === "PREEMPTED_BY_SCHEDULER") return { kind: "evict", pod, cause: "Preempted", reason };
  if (pod.isPlaceholder) return { kind: "delete", pod };
  if (pod.nodeName === null) return { kind: "fail", pod, reason };
  return { kind: "evict", pod, cause: "GangFailed", reason };
}
