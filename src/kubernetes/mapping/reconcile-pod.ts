import type { Request } from "../../core/contract/input.js";
import { isSame } from "../../core/model/resources/resources.js";
import { type ClusterBook, type Held, nodeOf, nothing, type Pod } from "./cluster-book.js";
import { mayBePlaced } from "./gather.js";
import { findNodeRefusal } from "./node-refusal.js";
import { allocation, ask, foreign, release, releaseForeign } from "./pod-requests.js";
import type { PodFacts } from "./read-pod.js";

/** What the core has to hear of a pod, so that it has of it what it should. */
export function reconcilePod(book: ClusterBook, pod: Pod): readonly Request[] {
  const { facts } = pod;
  if (facts.nodeName !== null) book.restless.nodes.add(nodeOf(book, facts.nodeName));
  if (isStray(pod)) dismiss(book, pod);
  bindIfEarly(book, pod);
  const due = dueOf(book, pod);
  const requests = differenceTo(book, pod, due);
  if (requests.length === 0) return [];
  // A stranger's room is its own until the core has taken it as a member.
  if (pod.held.as === "foreign" && due.as === "allocation") return requests;
  pod.held = due;
  pod.told = facts;
  return requests;
}

/** The core may have placed a placeholder before it heard that its pod is there. */
function bindIfEarly(book: ClusterBook, pod: Pod): void {
  const { application: app, facts } = pod;
  const nodeName = facts.isPlaceholder ? app?.early.get(facts.name) : undefined;
  if (nodeName === undefined) return;
  app?.early.delete(facts.name);
  bind(book, pod, nodeName);
}

/** The core has placed a pod, or taken one that was placed. */
export function bind(book: ClusterBook, pod: Pod, nodeName: string): void {
  if (pod.held.as === "foreign") book.answers.push(releaseForeign(pod));
  pod.held = { as: "allocation", nodeName };
  pod.told = pod.facts;
  if (pod.facts.nodeName === null) book.actions.push({ kind: "bind", pod: pod.facts, nodeName });
}

/** What the core should have of a pod. */
function dueOf(book: ClusterBook, pod: Pod): Held {
  const { facts, application, refusal, leaves } = pod;
  const { nodeName, hasEnded } = facts;
  if (hasEnded) return nothing;
  const isDismissed = leaves === "STOPPED_BY_RM";
  const isMember = application?.state === "open" && refusal === null && !isDismissed;
  if (nodeName === null) {
    const isBeingBound = pod.held.as === "allocation";
    const isRefused = !isBeingBound && findNodeRefusal(book, facts) !== undefined;
    return isMember && mayBePlaced(pod) && !isRefused ? { as: "ask" } : nothing;
  }
  if (nodeOf(book, nodeName).facts === null) return nothing;
  return { as: isMember ? "allocation" : "foreign", nodeName };
}

/** A placeholder pod that holds a seat of nobody: it came too late, or its application is gone. */
function isStray({ facts, application: app, leaves }: Pod): boolean {
  if (app === null || !facts.isPlaceholder || facts.hasEnded || leaves !== null) return false;
  return app.members.size === 0 || (app.state === "open" && !app.seats.has(facts.name));
}

function dismiss(book: ClusterBook, pod: Pod): void {
  pod.leaves = "STOPPED_BY_RM";
  book.actions.push({ kind: "delete", pod: pod.facts });
}

function differenceTo(book: ClusterBook, pod: Pod, due: Held): readonly Request[] {
  const { held, told, facts } = pod;
  const isSameSize = isSame(told.resources, facts.resources);
  switch (due.as) {
    case "nothing":
      if (held.as === "foreign") return [releaseForeign(pod)];
      return held.as === "nothing" ? [] : [release(pod)];
    case "foreign": {
      const report = foreign(pod, due.nodeName);
      if (held.as !== "foreign") return held.as === "nothing" ? [report] : [release(pod), report];
      return held.nodeName === due.nodeName && isSameSize ? [] : [report];
    }
    case "ask":
      // With a node in the core, the binding is under way.
      if ("nodeName" in held) return [];
      return held.as === "ask" && isSameSize && isAlike(told, facts) ? [] : [ask(book, pod)];
    case "allocation": {
      const isElsewhere = held.as === "allocation" && held.nodeName !== due.nodeName;
      if (held.as === "allocation" && !isElsewhere && isSameSize) return [];
      const report = allocation(book, pod, due.nodeName);
      return isElsewhere ? [release(pod), report] : [report];
    }
  }
}

/** Whether the same nodes will do. Sent again, an ask is looked at anew. */
function isAlike(a: PodFacts, b: PodFacts): boolean {
  if (a === b || (a.labels === b.labels && a.constraints === b.constraints)) return true;
  return JSON.stringify([a.labels, a.constraints]) === JSON.stringify([b.labels, b.constraints]);
}
