import type { Millis } from "../../core/base/time.js";
import type { Action } from "./action.js";
import type { ClusterBook } from "./cluster-book.js";
import type { Pod } from "./entries.js";

// The core can give up a placeholder, for example for its member, after the request to create its
// pod was sent and before the watch shows that pod. The pod then takes capacity that the core
// considers free, and the kubelet would reject the next pod. So bindings to that node wait for it.

/** A pod that has not appeared by then was probably not created. */
const creationTimeoutMs = 10_000;

/**
 * Records that a placeholder pod may now exist on its node, or with false that its creation was
 * refused.
 */
export function trackSentPlaceholder(book: ClusterBook, action: Action, mayExist: boolean): void {
  if (action.kind !== "createPlaceholder") return;
  const node = book.nodes.get(action.nodeName ?? "");
  if (node === undefined) return;
  const [{ applicationID }, { name }] = [action.owner, action.seat];
  node.sentPlaceholders ??= new Map();
  const sent = { applicationID, name, until: book.now + creationTimeoutMs };
  if (mayExist) node.sentPlaceholders.set(`${applicationID}/${name}`, sent);
  else node.sentPlaceholders.delete(`${applicationID}/${name}`);
}

/** Stops waiting for a placeholder pod, because the core counts it or it is gone. */
export function forgetSentPlaceholder({ nodes }: ClusterBook, { facts }: Pod): void {
  nodes.get(facts.nodeName ?? "")?.sentPlaceholders?.delete(`${facts.applicationID}/${facts.name}`);
}

/** Until when a node may have a placeholder pod that the core has given up; undefined: none. */
export function findUnwantedPlaceholder(book: ClusterBook, nodeName: string): Millis | undefined {
  const sent = book.nodes.get(nodeName)?.sentPlaceholders;
  for (const [key, { applicationID, name, until }] of sent ?? []) {
    const slot = book.applications.get(applicationID)?.submission?.placeholders?.get(name);
    if (until <= book.now) sent?.delete(key);
    else if (slot?.nodeName !== nodeName) return until;
  }
  return undefined;
}
