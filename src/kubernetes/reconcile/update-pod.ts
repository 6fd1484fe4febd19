import {
  applicationOf,
  type ClusterBook,
  groupKeyOf,
  jobKeyOf,
  logNodeChange,
  markDirty,
  markStale,
  nodeOf,
  warnPod,
} from "../cache/cluster-book.js";
import { DeprecatedPodFields } from "../cache/deprecated-fields.js";
import { type Application, nothing, type Pod } from "../cache/entries.js";
import { servesName } from "../cache/scheduler-names.js";
import { forgetSentPlaceholder } from "../cache/sent-placeholders.js";
import { noteRejectingNode } from "../filters/rejecting-nodes.js";
import { hasSucceeded, type PodFacts } from "../objects/pods/read-pod.js";
import { noteBound } from "./gangs/start-deadline.js";
import { indexWorkload } from "./partial-starts.js";
import { withGroupOf } from "./pod-membership.js";
import { release } from "./pod-requests.js";

/** Stores a new or changed pod in the book and its indexes. */
export function updatePod(book: ClusterBook, given: PodFacts): void {
  const isOurs = servesName(book.settings, given.schedulerName);
  const facts = isOurs ? withGroupOf(book, given) : given;
  const { applicationID } = facts;
  const former = book.pods.get(facts.uid)?.facts;
  if (isOurs && former && facts.isRejected) noteRejectingNode(book, facts);
  // A relabelled pod leaves one application and joins another.
  if (former?.applicationID !== applicationID || former.isPlaceholder !== facts.isPlaceholder) {
    removePod(book, facts.uid);
  }
  const known = book.pods.get(facts.uid);
  const countsAsSuccess =
    isOurs && hasSucceeded(facts) && facts.taskGroupName !== null && !facts.isPlaceholder;
  if (facts.hasEnded && !countsAsSuccess) return removePod(book, facts.uid, facts);
  if (known === undefined) {
    if (isOurs && facts.nodeName === null) warnPod(book, facts, facts.warnings);
    return addPod(book, facts, isOurs ? applicationOf(book, applicationID) : null);
  }
  const isNew = (warning: string): boolean => !known.facts.warnings.includes(warning);
  if (isOurs) warnPod(book, facts, facts.warnings.filter(isNew));
  if (known.facts.nodeName === null && facts.nodeName !== null) noteBound(book, known);
  const wasNominated = book.nominated.get(facts.nominatedNodeName ?? "").has(known);
  index(book, known, "delete");
  known.facts = facts;
  if (known.releaseType === null) known.refusal = null;
  index(book, known, "add");
  // The core tracks the nominations that it makes itself.
  if (!isOurs || wasNominated) indexNomination(book, known);
  updateMembership(book, known);
}

/** Adds a pod that the core does not know yet. */
export function addPod(book: ClusterBook, facts: PodFacts, application: Application | null): void {
  const pod: Pod = Object.assign(new DeprecatedPodFields(), {
    facts,
    application,
    held: nothing,
    sent: facts,
    isStale: false,
    releaseType: null,
    refusal: null,
  });
  if (application !== null && !facts.isPlaceholder) application.joinedAt = book.now;
  book.pods.set(facts.uid, pod);
  index(book, pod, "add");
  indexNomination(book, pod);
  updateMembership(book, pod);
}

/**
 * Drops a pod. Its resources are released at the next reconciliation.
 *
 * @param ended  its last version, if it has ended by itself; otherwise it counts as deleted
 */
export function removePod(book: ClusterBook, uid: string, ended?: PodFacts): void {
  const pod = book.pods.get(uid);
  if (pod === undefined) return;
  index(book, pod, "delete");
  if (!pod.facts.hasEnded) {
    const isLeaving = ended?.isLeaving ?? true;
    pod.facts = { ...pod.facts, hasEnded: true, hasFailed: true, isLeaving };
  }
  book.pods.delete(uid);
  updateMembership(book, pod);
}

/** The application of a pod, after namespace scoping, composite groups and subgroups. */
export function applicationIDIn(book: ClusterBook, facts: PodFacts): string {
  return withGroupOf(book, facts).applicationID;
}

function updateMembership(book: ClusterBook, pod: Pod): void {
  const { application: app, facts } = pod;
  markDirty(book, pod);
  book.devices.notePod(pod);
  if (app === null) return;
  app.staying = undefined;
  // The declaration of a tree depends on its pods, and every one names a task group for its leader.
  const plan = app.submission?.plan;
  if (plan && (plan.isTree || facts.isLeader) && app.members.has(pod) === facts.hasEnded)
    app.isStale = true;
  if (facts.isPlaceholder) {
    if (!facts.hasEnded) app.placeholders.set(facts.name, pod);
    else if (app.placeholders.get(facts.name) === pod) removePlaceholder(book, app, pod);
  } else if (facts.hasEnded) app.members.delete(pod);
  else {
    app.members.add(pod);
    app.hasStarted ||= facts.nodeName !== null;
    // The clock of its node may be ahead.
    if (facts.checkpointAt !== undefined && facts.nodeName !== null)
      app.checkpointAt = Math.max(app.checkpointAt ?? 0, Math.min(facts.checkpointAt, book.now));
    app.isGang ||= facts.gang !== null || facts.podGroup !== null;
  }
}

/** The release goes first, because a resubmission may use the same key again. */
function removePlaceholder(book: ClusterBook, app: Application, pod: Pod): void {
  app.placeholders.delete(pod.facts.name);
  forgetSentPlaceholder(book, pod);
  if (!app.submission?.placeholders?.delete(pod.facts.name)) return;
  if (pod.releaseType === null) app.submission.request = null;
  book.answers.push(release(pod));
  if (pod.held.as !== "foreign") pod.held = nothing;
}

function index(book: ClusterBook, pod: Pod, operation: "add" | "delete"): void {
  const { facts, application } = pod;
  const { namespace, nodeName, requiredNode, claims = [] } = facts;
  if (application !== null && facts.podGroup !== null) {
    book.podsByGroup[operation](groupKeyOf(facts), pod);
  }
  if (facts.hasEnded) {
    // Its application may have ended, and another one with the same ID counts its success.
    const current = book.applications.get(facts.applicationID);
    if (current !== undefined) book.dirty.applications.add(current);
    return book.succeeded[operation](facts.applicationID, pod);
  }
  for (const { name } of claims) book.podsByClaim[operation](`${namespace}/${name}`, pod);
  if (application !== null) indexWorkload(book, pod, operation);
  if (application !== null && nodeName === null) book.podsByJob[operation](jobKeyOf(facts), pod);
  if (operation === "delete") book.nominated.delete(facts.nominatedNodeName ?? "", pod);
  const name = nodeName ?? requiredNode;
  if (name === null) return;
  const node = nodeOf(book, name);
  (nodeName === null ? node.awaited : node.pods)[operation](pod);
  book.dirty.nodes.add(node);
  logNodeChange(book, node);
  if (facts.isLeaving) markStale(book, book.nominated.get(name));
}

function indexNomination(book: ClusterBook, pod: Pod): void {
  const { nominatedNodeName, nodeName, hasEnded, isLeaving } = pod.facts;
  if (nominatedNodeName && nodeName === null && !hasEnded && !isLeaving)
    book.nominated.add(nominatedNodeName, pod);
}
