import type { Denial } from "../cache/change.js";
import { type ClusterBook, markDirty, markStale } from "../cache/cluster-book.js";
import { nothing, type Pod } from "../cache/entries.js";
import { isWanted } from "../cache/is-wanted.js";
import { isBinding } from "../cache/pod-state.js";
import { scopesOf } from "../filters/refused-nodes.js";
import { release } from "./pod-requests.js";

/** What was denied is tried again this long after the latest denial. */
const retryMs = 30_000;

const refusedWrites = {
  bind: "bind it",
  bindClaim: "bind its claim",
  reserveDevices: "allocate its devices",
} as const;

/** Gives back what the core allocated for a denied action, so that it can plan again. */
export function applyDenial(book: ClusterBook, denial: Denial): void {
  const { action, reason, unsent, isOutdated } = denial;
  if (!isOutdated && isWanted(book, action)) {
    if (action.kind === "createPlaceholder") backOff(book, action.owner.applicationID, reason);
    if (action.kind === "bind" || action.kind === "bindClaim" || action.kind === "reserveDevices") {
      const pod = book.pods.get(action.pod.uid);
      const what = refusedWrites[action.kind];
      if (pod !== undefined)
        avoidNode(book, pod, action.nodeName, `the API server refuses to ${what}: ${reason}`);
    }
  }
  for (const each of [action, ...unsent]) {
    const pod = "pod" in each && isWanted(book, each) && book.pods.get(each.pod.uid);
    if (pod) unplace(book, pod);
  }
}

/** Releases the allocation of a pod that will not be bound. The pod then asks again. */
export function unplace(book: ClusterBook, pod: Pod): void {
  if (isBinding(pod)) askAnew(book, pod);
}

/** Releases a pod's ask or allocation, so that its next reconciliation sends a new ask. */
export function askAnew(book: ClusterBook, pod: Pod): void {
  book.answers.push(release(pod));
  pod.held = nothing;
  markDirty(book, pod);
}

function backOff(book: ClusterBook, applicationID: string, message: string): void {
  const app = book.applications.get(applicationID);
  if (app === undefined) return;
  const reason = `the API server refuses a placeholder pod of its gang: ${message}`;
  book.backoffs.set(app, { reason, until: book.now + retryMs });
  book.dirty.applications.add(app);
}

/** Keeps a pod, and the other members of its gang, off a node for a while. */
export function avoidNode(book: ClusterBook, pod: Pod, nodeName: string, reason: string): void {
  const { application: app } = pod;
  if (app === null) return;
  const { refusals } = book.internal;
  const scope = scopesOf(book, pod.facts).binding;
  const denied = refusals.entry(pod.facts.namespace, scope, nodeName, book.now);
  denied.text = reason;
  const until = book.now + retryMs;
  for (const each of refusals.of(scope).values())
    if (each === denied || refusals.isActive(each)) refusals.enforce(each, until);
  book.timers.add(app, until);
  if (app.isGang) markStale(book, app.members);
}
