import type { ConditionsHost } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { Action } from "./action.js";
import {
  type Application,
  type ClusterBook,
  findMember,
  markDirty,
  markStale,
  nothing,
  type Pod,
} from "./cluster-book.js";
import { isWanted } from "./is-wanted.js";
import { release } from "./pod-requests.js";
import { isBinding } from "./pod-state.js";

/** The API server has refused an action, for example by an admission policy. */
export interface Denial {
  readonly kind: "denied";
  readonly action: Action;
  readonly reason: string;
  /** Bindings of the same gang that were not sent because of it. */
  readonly unsent: readonly Action[];
}

/** The nodes that a gang or a single pod avoids, each with the reason. */
export interface DeniedNodes {
  readonly reasons: Map<string, string>;
  readonly until: Millis;
}

/** What was denied is tried again this long after the latest denial. */
const retryMs = 30_000;

/** Gives back what the core allocated for a denied action, so that it can plan again. */
export function applyDenial(book: ClusterBook, { action, reason, unsent }: Denial): void {
  if (isWanted(book, action)) {
    if (action.kind === "createPlaceholder") backOff(book, action.owner.applicationID, reason);
    if (action.kind === "bind" || action.kind === "bindClaim") {
      const pod = book.pods.get(action.pod.uid);
      const what = action.kind === "bind" ? "it" : "its claim";
      if (pod !== undefined)
        avoidNode(book, pod, action.nodeName, `the API server refuses to bind ${what}: ${reason}`);
    }
  }
  for (const each of [action, ...unsent]) {
    const pod = "pod" in each && isWanted(book, each) && book.pods.get(each.pod.uid);
    if (pod) unplace(book, pod);
  }
}

/** Releases the allocation of a pod that will not be bound. The pod then asks again. */
export function unplace(book: ClusterBook, pod: Pod): void {
  if (!isBinding(pod)) return;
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
  const reasons = findDeniedNodes(book, pod) ?? new Map<string, string>();
  const until = book.now + retryMs;
  book.deniedNodes.set(scopeOf(pod), { reasons: reasons.set(nodeName, reason), until });
  book.timers.add(app, until);
  if (app.isGang) markStale(book, app.members);
}

/** The nodes that a pod avoids at present. */
export function findDeniedNodes(book: ClusterBook, pod: Pod): DeniedNodes["reasons"] | undefined {
  const denied = book.deniedNodes.get(scopeOf(pod));
  return denied !== undefined && denied.until > book.now ? denied.reasons : undefined;
}

function scopeOf(pod: Pod): Application | Pod {
  return pod.application?.isGang ? pod.application : pod;
}

/** Filters out the nodes that a pod avoids. */
export function denialHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask) => {
      const pod = findMember(book, ask);
      const reasons = pod && findDeniedNodes(book, pod);
      return reasons
        ? { key: JSON.stringify([...reasons]), refuse: ({ id }) => reasons.get(id) }
        : null;
    },
  };
}
