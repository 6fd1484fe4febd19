import type { ClusterBook } from "../cache/cluster-book.js";
import type { Application } from "../cache/entries.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

/**
 * Whether a controller would replace an evicted pod within the same application. A new driver
 * starts a new application, and so does a pod whose application is named after its UID.
 */
export function isMovable({
  controller,
  isPlaceholder,
  isOriginator,
  applicationID,
  uid,
}: PodFacts): boolean {
  return (
    controller !== undefined &&
    !isPlaceholder &&
    !isOriginator &&
    !applicationID.endsWith(`-${uid}`)
  );
}

/** Remembers a pod that consolidation evicts, so that its constraints apply at its new place. */
export function noteMove(app: Application, pod: PodFacts): void {
  app.moved = (app.moved ?? new Map()).set(pod.uid, pod);
}

/**
 * Whether the core holds places for the replacements of moved pods. The application must then stay
 * submitted, even without pods. It is reconciled again when the places expire.
 */
export function awaitMovedPods(book: ClusterBook, app: Application): boolean {
  if (app.moved === undefined) return false;
  const held = app.state === "open" ? book.partition?.applications.get(app.id)?.held : undefined;
  const places = (held ?? []).filter(({ expiresAt }) => expiresAt > book.now);
  for (const { expiresAt } of places) book.timers.add(app, expiresAt);
  if (places.length === 0) app.moved = undefined;
  return places.length > 0;
}
