import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import { applyChange, type Change } from "./apply-change.js";
import type { Application, ClusterBook, Pod } from "./cluster-book.js";
import { mayBePlaced } from "./gather.js";
import { reconcileApplication } from "./reconcile-application.js";
import { reconcileNode } from "./reconcile-node.js";
import { reconcilePod } from "./reconcile-pod.js";

/**
 * What the core has to hear, after these changes in the cluster and after what it said itself. Call
 * it, and `toActions` with the answer of the core, until there is nothing to say.
 */
export function toRequests(
  book: ClusterBook,
  changes: readonly Change[],
  now: Millis,
): readonly Request[] {
  for (const change of changes) applyChange(book, change, now);
  const answers = book.answers.splice(0);
  if (!knowsQueues(book, answers)) return answers;
  // Gangs that have started go first, and alone while a member of theirs wants a node, so that
  // nobody takes the room that it needs: after a restart, or where a member is made anew.
  const started = reconcileApplications(book, now, ({ hasStarted }) => hasStarted);
  const isLate = [...book.restless.pods].some(isLateMember);
  const others = isLate ? [] : reconcileApplications(book, now, () => true);
  const members = reconcilePods(book, isLate ? isLateMember : () => true);
  const nodes = reconcileNodes(book);
  return [...answers, ...nodes, ...started, ...others, ...members];
}

/** Of a node that has gone, and that nobody stands on or waits for, nothing is kept. */
function reconcileNodes({ nodes, restless }: ClusterBook): readonly Request[] {
  const requests = [...restless.nodes].flatMap(reconcileNode);
  for (const { name, facts, pods, awaited } of restless.nodes) {
    if (facts === null && pods.size + awaited.size === 0) nodes.delete(name);
  }
  restless.nodes.clear();
  return requests;
}

/**
 * The first file of queues goes ahead of all that is measured by it. Whoever begins with a bad one
 * does not know the good one before it, and would exceed every quota.
 */
function knowsQueues(book: ClusterBook, answers: readonly Request[]): boolean {
  const isFirst = !book.hasQueues && answers.some(({ kind }) => kind === "configure");
  if (isFirst || book.queuesFault !== null) return false;
  book.hasQueues = true;
  return true;
}

function reconcileApplications(
  book: ClusterBook,
  now: Millis,
  hasTurn: (app: Application) => boolean,
): readonly Request[] {
  const turn = [...book.restless.applications].filter(hasTurn);
  return turn.flatMap((app) => reconcileApplication(book, app, now));
}

/** @param mayAsk  who may ask for a node now; the others stay restless */
function reconcilePods(book: ClusterBook, mayAsk: (pod: Pod) => boolean): readonly Request[] {
  const { pods } = book.restless;
  const turn = [...pods].filter((pod) => !wantsNode(pod) || mayAsk(pod));
  for (const pod of turn) pods.delete(pod);
  return turn.flatMap((pod) => reconcilePod(book, pod));
}

function isLateMember(pod: Pod): boolean {
  const { application: app } = pod;
  return app?.state === "open" && app.isGang && app.hasStarted && wantsNode(pod);
}

/** Whoever may not be placed keeps nobody waiting. */
function wantsNode(pod: Pod): boolean {
  return pod.held.as === "nothing" && mayBePlaced(pod);
}

/** When `toRequests` has something to say though nothing changes; null: never. */
export function nextReconcileAt(book: ClusterBook): Millis | null {
  if (book.queuesFault !== null) return null;
  const { gatherMs } = book.settings;
  const instants = [...book.restless.applications].map(({ joinedAt }) => joinedAt + gatherMs);
  return instants.length === 0 ? null : Math.min(...instants);
}
