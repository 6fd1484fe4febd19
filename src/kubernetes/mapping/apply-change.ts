import type { Millis } from "../../core/base/time.js";
import type { Configure } from "../../core/contract/input.js";
import type { Subject } from "./action.js";
import {
  type Application,
  applicationOf,
  type ClusterBook,
  type Node,
  nodeOf,
  nothing,
  type Pod,
} from "./cluster-book.js";
import type { NamespaceFacts } from "./read-namespace.js";
import type { NodeFacts } from "./read-node.js";
import type { PodFacts } from "./read-pod.js";
import type { PodGroupFacts } from "./read-pod-group.js";
import type { PriorityClassFacts } from "./read-priority-class.js";

/** What has changed in the cluster. */
export type Change =
  | { readonly kind: "pod"; readonly pod: PodFacts }
  | { readonly kind: "podGone"; readonly uid: string }
  | { readonly kind: "node"; readonly node: NodeFacts }
  | { readonly kind: "nodeGone"; readonly name: string }
  | { readonly kind: "namespace"; readonly namespace: NamespaceFacts }
  | { readonly kind: "podGroup"; readonly podGroup: PodGroupFacts }
  /** The one of that namespace and name, with a stroke between. */
  | { readonly kind: "podGroupGone"; readonly key: string }
  | { readonly kind: "priorityClass"; readonly priorityClass: PriorityClassFacts }
  /** Another configuration, good or bad; null: there is none any more. */
  | { readonly kind: "queues"; readonly request: Configure | null };

/** Notes a change, and who has to be looked at because of it. */
export function applyChange(book: ClusterBook, change: Change, now: Millis): void {
  switch (change.kind) {
    case "pod":
      return updatePod(book, change.pod, now);
    case "podGone":
      return forgetPod(book, change.uid);
    case "node":
      return updateNode(book, nodeOf(book, change.node.name), change.node);
    case "nodeGone":
      return updateNode(book, nodeOf(book, change.name), null);
    case "namespace":
      return updateNamespace(book, change.namespace);
    case "podGroup": {
      const { namespace, name } = change.podGroup;
      book.podGroups.set(`${namespace}/${name}`, change.podGroup);
      return lookAtGangs(book);
    }
    case "podGroupGone":
      book.podGroups.delete(change.key);
      return;
    case "priorityClass": {
      const { name, isSpared } = change.priorityClass;
      if (isSpared) book.sparedClasses.add(name);
      else book.sparedClasses.delete(name);
      return;
    }
    case "queues":
      return updateQueues(book, change.request);
  }
}

/** Of several files that come at once only the last one counts. */
function updateQueues(book: ClusterBook, request: Configure | null): void {
  const before = book.answers.findIndex(({ kind }) => kind === "configure");
  if (before >= 0) book.answers.splice(before, 1);
  if (request === null) book.queuesFault = null;
  else book.answers.push(request);
}

/** What was refused may be accepted now, as what it was measured by has changed. */
export function retryRefused(book: ClusterBook): void {
  for (const app of book.applications.values()) {
    if (app.state === "refused") book.restless.applications.add(app);
  }
  for (const pod of book.pods.values()) {
    if (pod.refusal === null || pod.leaves !== null) continue;
    pod.refusal = null;
    book.restless.pods.add(pod);
  }
}

function updateNamespace(book: ClusterBook, facts: NamespaceFacts): void {
  const { name, warnings } = facts;
  const before = book.namespaces.get(name)?.warnings ?? [];
  const news = warnings.filter((warning) => !before.includes(warning));
  warn(book, { kind: "Namespace", namespace: name, name }, news);
  book.namespaces.set(name, facts);
  retryRefused(book);
}

function warn(book: ClusterBook, about: Subject, warnings: readonly string[]): void {
  if (warnings.length > 0) book.actions.push({ kind: "warn", about, message: warnings.join(" ") });
}

function updatePod(book: ClusterBook, facts: PodFacts, now: Millis): void {
  forgetIfOther(book, facts);
  const known = book.pods.get(facts.uid);
  const pod = known ?? newPod(book, facts, now);
  pod.facts = facts;
  if (pod.leaves === null) pod.refusal = null;
  const { application: app } = pod;
  if (app !== null) {
    shelve(app, pod);
    // Who ended long ago says nothing of those who use its id again.
    const isNews = known === undefined || !facts.hasEnded;
    app.hasStarted ||= facts.nodeName !== null && isNews;
    book.restless.applications.add(app);
  }
  findPlace(book, pod);
  book.restless.pods.add(pod);
}

/** With other labels a pod may be a member of something else: there it is new, here it has gone. */
function forgetIfOther(book: ClusterBook, { uid, applicationID, isPlaceholder }: PodFacts): void {
  const former = book.pods.get(uid)?.facts;
  if (former === undefined) return;
  const isSame = former.applicationID === applicationID && former.isPlaceholder === isPlaceholder;
  if (!isSame) forgetPod(book, uid);
}

function newPod(book: ClusterBook, facts: PodFacts, now: Millis): Pod {
  const isOurs = facts.schedulerName === book.settings.schedulerName;
  const application = isOurs ? applicationOf(book, facts.applicationID) : null;
  if (application !== null) application.joinedAt = now;
  const pod: Pod = {
    facts,
    application,
    held: nothing,
    told: facts,
    leaves: null,
    refusal: null,
  };
  book.pods.set(facts.uid, pod);
  if (isOurs && facts.nodeName === null) {
    const { uid, namespace, name, warnings } = facts;
    warn(book, { kind: "Pod", namespace, name, uid }, warnings);
  }
  return pod;
}

/** Puts a pod with those of its application that are like it. */
function shelve(app: Application, pod: Pod): void {
  const { hasEnded, isPlaceholder, name } = pod.facts;
  if (hasEnded) {
    takeOut(app, pod);
    app.past.add(pod);
  } else if (isPlaceholder) app.placeholders.set(name, pod);
  else app.members.add(pod);
}

function takeOut({ members, placeholders, past }: Application, pod: Pod): void {
  members.delete(pod);
  past.delete(pod);
  if (placeholders.get(pod.facts.name) === pod) placeholders.delete(pod.facts.name);
}

/** Lists a pod with the node on which it stands, or with the one that it was made for. */
function findPlace(book: ClusterBook, pod: Pod): void {
  const { nodeName, requiredNode, hasEnded } = pod.facts;
  const list = (name: string, which: "pods" | "awaited", isThere: boolean): void => {
    const node = nodeOf(book, name);
    if (isThere) node[which].add(pod);
    else node[which].delete(pod);
    book.restless.nodes.add(node);
  };
  if (nodeName !== null) list(nodeName, "pods", !hasEnded);
  if (requiredNode !== null) list(requiredNode, "awaited", !hasEnded && nodeName === null);
}

function forgetPod(book: ClusterBook, uid: string): void {
  const pod = book.pods.get(uid);
  if (pod === undefined) return;
  pod.facts = { ...pod.facts, hasEnded: true };
  findPlace(book, pod);
  if (pod.application !== null) {
    takeOut(pod.application, pod);
    book.restless.applications.add(pod.application);
  }
  book.pods.delete(uid);
  book.restless.pods.add(pod);
}

/** With a node come and go those who stand there. */
function updateNode(book: ClusterBook, node: Node, facts: NodeFacts | null): void {
  const isNews = (node.facts === null) !== (facts === null);
  node.facts = facts;
  book.restless.nodes.add(node);
  if (isNews) for (const pod of node.pods) book.restless.pods.add(pod);
  // It may refuse them no longer, or from now on.
  for (const pod of node.awaited) book.restless.pods.add(pod);
}

/** Some may have waited for the object that defines their gang. */
function lookAtGangs(book: ClusterBook): void {
  for (const app of book.applications.values()) {
    if (app.state === "new") book.restless.applications.add(app);
  }
}
