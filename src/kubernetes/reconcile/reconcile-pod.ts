import type { Request } from "../../core/contract/input.js";
import { isSame } from "../../core/model/resources/resources.js";
import { type ClusterBook, nodeOf } from "../cache/cluster-book.js";
import { type InCore, nothing, type Pod } from "../cache/entries.js";
import { abandonedAt, isSchedulable } from "../cache/pod-state.js";
import { forgetSentPlaceholder } from "../cache/sent-placeholders.js";
import { grantedNodeOf } from "../cache/trust.js";
import { refuseTypes } from "../cache/unknown-types.js";
import { findNodeRefusal } from "../filters/node-refusal.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { hasStaleFlavors } from "./flavors.js";
import { findGrouperWait } from "./gangs/grouper-wait.js";
import { allocation, ask, foreign, release, releaseForeign } from "./pod-requests.js";
import { warnOfStraySettings } from "./reports/stray-warnings.js";

/** The requests that bring the core's view of a pod up to date. */
export function reconcilePod(book: ClusterBook, pod: Pod): readonly Request[] {
  const { facts } = pod;
  if (facts.nodeName !== null) book.dirty.nodes.add(nodeOf(book, facts.nodeName));
  if (facts.isPlaceholder && !facts.hasEnded) adoptOrDelete(book, pod);
  // A new leader does not repeat the warnings of pods that are running.
  if (facts.nodeName === null || pod.sent !== facts) warnOfStraySettings(book, pod);
  const desired = desiredState(book, pod);
  // The core places a privileged DaemonSet pod on a drained node by itself.
  const isOrdinaryAsk = desired.as === "ask" && grantedNodeOf(book, facts) === null;
  const affectsCordons = book.cordons.track(pod, isOrdinaryAsk);
  if (affectsCordons) for (const node of book.cordons.nodes) book.dirty.nodes.add(node);
  if (book.edits && "nodeName" in desired && !isAlike(pod.sent, facts)) book.edits.addPod(pod);
  const requests = differenceTo(book, pod, desired);
  pod.isStale = false;
  // The core learns the new size of a placed pod once that is bound.
  const { resources } = pod.sent;
  const isResized =
    resources !== facts.resources && desired.as === "ask" && "nodeName" in pod.inCore;
  pod.sent = isResized ? { ...facts, resources } : facts;
  // A foreign allocation is released only once the core has accepted the pod as a member.
  if (requests.length > 0 && !(pod.inCore.as === "foreign" && desired.as === "allocation"))
    pod.inCore = desired;
  return requests;
}

/** Connects a placeholder pod with its allocation, or deletes it if its gang has no use for it. */
function adoptOrDelete(book: ClusterBook, pod: Pod): void {
  const { application: app, facts } = pod;
  if (app === null || pod.releaseType !== null) return;
  const slot = app.submission?.placeholders?.get(facts.name);
  // Here ganger creates no pending pod, so a tenant has copied the name and the marker.
  const isForged =
    slot?.nodeName !== undefined &&
    facts.nodeName === null &&
    (slot.isVirtual || book.settings.startGate === "fit");
  if (slot?.nodeName !== undefined && !isForged) {
    recordPlacement(book, pod, slot.nodeName);
    delete slot.nodeName;
    forgetSentPlaceholder(book, pod);
  } else if (isForged || (slot === undefined && !book.dirty.applications.has(app))) {
    pod.releaseType = "STOPPED_BY_RM";
    book.actions.push({ kind: "delete", pod: facts });
  }
}

/** Records that the core has placed a pod, or has accepted a bound one. */
export function recordPlacement(book: ClusterBook, pod: Pod, nodeName: string): void {
  if (pod.inCore.as === "foreign") {
    book.answers.push(releaseForeign(pod));
    book.dirty.nodes.add(nodeOf(book, nodeName));
  }
  pod.inCore = { as: "allocation", nodeName };
  if (pod.facts.nodeName !== null) return;
  book.bindings.set(pod, { nodeName, placedAt: book.now });
  book.placed.add(nodeName, pod);
}

function desiredState(book: ClusterBook, pod: Pod): InCore {
  const { facts, application, refusal, releaseType } = pod;
  const { nodeName, hasEnded } = facts;
  if (hasEnded) return nothing;
  const isMember =
    application?.state === "open" && refusal === null && releaseType !== "STOPPED_BY_RM";
  if (nodeName !== null) {
    if (nodeOf(book, nodeName).facts === null) return nothing;
    const chargedUntil = abandonedAt(book, pod);
    const isCharged = isMember && chargedUntil > book.now;
    if (isCharged && Number.isFinite(chargedUntil)) book.timers.add(application, chargedUntil);
    return { as: isCharged ? "allocation" : "foreign", nodeName };
  }
  if (!isMember) return nothing;
  // The binding may already be on its way.
  if (pod.inCore.as === "allocation") return facts.isLeaving ? nothing : { as: "ask" };
  const { isDraining, blocker } = application.submission ?? {};
  if (isDraining || blocker || findNodeRefusal(book, facts) !== undefined) return nothing;
  if (!isSchedulable(book, pod)) return nothing;
  const until = findGrouperWait(book, pod)?.until;
  if (until != null) {
    // Each timer reviews all members, so the pods of one second share it.
    book.timers.add(application, 1000 * Math.ceil(until / 1000));
    return nothing;
  }
  pod.refusal = refuseTypes(book, facts.namespace, facts.resources);
  return pod.refusal === null ? { as: "ask" } : nothing;
}

function differenceTo(book: ClusterBook, pod: Pod, desired: InCore): readonly Request[] {
  const { inCore, sent, facts } = pod;
  const isSameSize = isSame(sent.resources, facts.resources);
  switch (desired.as) {
    case "nothing":
      if (inCore.as === "foreign") return [releaseForeign(pod)];
      return inCore.as === "nothing" ? [] : [release(pod)];
    case "foreign": {
      const report = foreign(pod, desired.nodeName);
      if (inCore.as !== "foreign")
        return inCore.as === "nothing" ? [report] : [release(pod), report];
      return inCore.nodeName === desired.nodeName && isSameSize ? [] : [report];
    }
    case "ask":
      // With a node in the core, the binding is under way.
      if ("nodeName" in inCore) return [];
      if (inCore.as === "nothing") return [ask(book, pod)];
      if (hasStaleFlavors(book, pod)) return [release(pod), ask(book, pod)];
      // The core does not update the preemption policy of an ask (see `isAwaitingVictims`).
      if (pod.isStale && book.nominated.get(facts.nominatedNodeName ?? "").has(pod))
        return [release(pod), ask(book, pod)];
      return !pod.isStale && isSameSize && isAlike(sent, facts) ? [] : [ask(book, pod)];
    case "allocation": {
      const isElsewhere = inCore.as === "allocation" && inCore.nodeName !== desired.nodeName;
      // A terminating member no longer counts for its gang.
      const isStopping = facts.isLeaving && !sent.isLeaving && pod.application?.isGang;
      if (inCore.as === "allocation" && !isElsewhere && isSameSize && !isStopping) return [];
      const report = allocation(book, pod, desired.nodeName);
      return isElsewhere ? [release(pod), report] : [report];
    }
  }
}

/** Whether two versions of a pod have the same feasible nodes. */
function isAlike(a: PodFacts, b: PodFacts): boolean {
  if (a === b || (a.labels === b.labels && a.constraints === b.constraints)) return true;
  return JSON.stringify([a.labels, a.constraints]) === JSON.stringify([b.labels, b.constraints]);
}
