// `desiredState` says how the core should know the pod, and `differenceTo` returns the requests
// that lead there. For example, a pending pod goes from `nothing` to `ask`. The core places it, and
// `recordPlacement` makes it an `allocation` whose binding is due. When it ends, it is released.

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

/**
 * Returns the requests that bring the core's view of a pod up to date, and records them as sent.
 */
export function reconcilePod(book: ClusterBook, pod: Pod): readonly Request[] {
  const { facts } = pod;
  if (facts.nodeName !== null) book.dirty.nodes.add(nodeOf(book, facts.nodeName));
  if (facts.isPlaceholder && !facts.hasEnded) adoptOrDelete(book, pod);
  // A bound pod that is seen for the first time has `sent === facts`, so a failover does not repeat
  // its warnings.
  if (facts.nodeName === null || pod.sent !== facts) warnOfStraySettings(book, pod);
  const desired = desiredState(book, pod);
  // The core places nothing on a cordoned node, but a pod may tolerate the cordon. While such a pod
  // is pending, the cordoned nodes are sent again as open. A pod with a required node does not
  // count: the core places it there despite a cordon.
  const isOrdinaryAsk = desired.as === "ask" && grantedNodeOf(book, facts) === null;
  const affectsCordons = book.cordons.track(pod, isOrdinaryAsk);
  if (affectsCordons) for (const node of book.cordons.nodes) book.dirty.nodes.add(node);
  if (book.edits && "nodeName" in desired && !isAlike(pod.sent, facts)) book.edits.addPod(pod);
  const requests = differenceTo(book, pod, desired);
  pod.isStale = false;
  // A pod is resized after the core has placed it, but before it is bound. No request is sent then,
  // so `sent` keeps the old size. The difference shows again, and is sent, once the pod is bound.
  const { resources } = pod.sent;
  const isResized =
    resources !== facts.resources && desired.as === "ask" && "nodeName" in pod.inCore;
  pod.sent = isResized ? { ...facts, resources } : facts;
  // A foreign pod that becomes a member stays foreign until the core has accepted it, so that its
  // node never seems free. `recordPlacement` completes that change.
  if (requests.length > 0 && !(pod.inCore.as === "foreign" && desired.as === "allocation"))
    pod.inCore = desired;
  return requests;
}

/** Connects a placeholder pod with its allocation, or deletes it if its gang has no use for it. */
function adoptOrDelete(book: ClusterBook, pod: Pod): void {
  const { application: app, facts } = pod;
  if (app === null || pod.releaseType !== null) return;
  const slot = app.submission?.placeholders?.get(facts.name);
  // `slot.nodeName` is set only from the slot's placement until its pod appears, so it means "this
  // slot awaits its pod". A tenant could take that slot with a pod that copies the placeholder's
  // name and marker. An unbound pod is certainly such a copy in two cases. A virtual slot never
  // gets a pod, and with the start gate `fit`, ganger creates the pod already bound.
  const isForged =
    slot?.nodeName !== undefined &&
    facts.nodeName === null &&
    (slot.isVirtual || book.settings.startGate === "fit");
  if (slot?.nodeName !== undefined && !isForged) {
    recordPlacement(book, pod, slot.nodeName);
    delete slot.nodeName;
    forgetSentPlaceholder(book, pod);
  } else if (isForged || (slot === undefined && !book.dirty.applications.has(app))) {
    // An application that is still dirty may yet give the pod a slot.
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

/**
 * Decides how the core should know a pod. Also sets a timer if the answer will change with time,
 * and `pod.refusal` if the pod requests too many resource types that no node has.
 */
function desiredState(book: ClusterBook, pod: Pod): InCore {
  const { facts, application, refusal, releaseType } = pod;
  const { nodeName, hasEnded } = facts;
  if (hasEnded) return nothing;
  // `STOPPED_BY_RM` marks a placeholder pod that `adoptOrDelete` deletes.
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
  // The core has placed the pod, and its binding may already be on its way. The checks below must
  // not withdraw it. For a placed pod, "ask" leads to no request.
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
  const { inCore } = pod;
  switch (desired.as) {
    case "nothing":
      if (inCore.as === "foreign") return [releaseForeign(pod)];
      return inCore.as === "nothing" ? [] : [release(pod)];
    case "foreign": {
      const report = foreign(pod, desired.nodeName);
      if (inCore.as === "nothing") return [report];
      if (inCore.as !== "foreign") return [release(pod), report];
      return inCore.nodeName === desired.nodeName && isSameSize(pod) ? [] : [report];
    }
    case "ask":
      return differenceToAsk(book, pod);
    case "allocation":
      return differenceToAllocation(book, pod, desired.nodeName);
  }
}

function differenceToAsk(book: ClusterBook, pod: Pod): readonly Request[] {
  const { inCore, sent, facts, isStale } = pod;
  if ("nodeName" in inCore) return [];
  if (inCore.as === "nothing") return [ask(book, pod)];
  // Before a failover, ganger may have evicted victims for this pod. Its ask forbids further
  // preemption until the victims are gone or overdue. At that moment the pod is marked stale.
  const mayPreemptAgain = isStale && book.nominated.get(facts.nominatedNodeName ?? "").has(pod);
  // The core updates neither the flavors of an ask nor that policy, so the ask is replaced.
  if (hasStaleFlavors(book, pod) || mayPreemptAgain) return [release(pod), ask(book, pod)];
  return !isStale && isSameSize(pod) && isAlike(sent, facts) ? [] : [ask(book, pod)];
}

function differenceToAllocation(book: ClusterBook, pod: Pod, nodeName: string): readonly Request[] {
  const { inCore, sent, facts } = pod;
  const isElsewhere = inCore.as === "allocation" && inCore.nodeName !== nodeName;
  // A terminating member no longer counts for its gang, so the core must hear of it.
  const isStopping = facts.isLeaving && !sent.isLeaving && pod.application?.isGang;
  if (inCore.as === "allocation" && !isElsewhere && isSameSize(pod) && !isStopping) return [];
  const report = allocation(book, pod, nodeName);
  return isElsewhere ? [release(pod), report] : [report];
}

function isSameSize({ sent, facts }: Pod): boolean {
  return isSame(sent.resources, facts.resources);
}

/**
 * Whether two versions of a pod have the same labels and constraints, and so fit the same nodes.
 */
function isAlike(a: PodFacts, b: PodFacts): boolean {
  if (a === b || (a.labels === b.labels && a.constraints === b.constraints)) return true;
  return JSON.stringify([a.labels, a.constraints]) === JSON.stringify([b.labels, b.constraints]);
}
