// The core holds only a count for the replacement of a lost pod. Its particular devices are kept
// from other applications here, for as long as the core holds the place.

import type { Site } from "../../../core/contract/host.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Hold } from "../../cache/devices/holds.js";
import type { Application } from "../../cache/entries.js";

/** The device allocations that a lost pod had. */
export interface HeldDevices {
  readonly app: Application;
  readonly uid: string;
  readonly holds: readonly Hold[];
}

const none: readonly HeldDevices[] = Object.freeze([]);

/** Lists the devices of the held places that are on a node at this moment of a call of the core. */
export function heldOnSite(book: ClusterBook, site: Site): readonly HeldDevices[] {
  if (book.holding.size === 0) return none;
  return site.members.flatMap(({ applicationID, key: uid }) => {
    const app = book.applications.get(applicationID);
    const holds = app?.expected?.get(uid)?.holds;
    return app && holds ? { app, uid, holds } : [];
  });
}

/** Lists the devices of the pods lost on a node, even if this call has used up their places. */
export function lostOnNode({ holding }: ClusterBook, nodeName: string): readonly HeldDevices[] {
  const found: HeldDevices[] = [];
  for (const app of holding)
    for (const [uid, { facts, holds }] of app.expected ?? [])
      if (holds && facts.nodeName === nodeName) found.push({ app, uid, holds });
  return found;
}

/** Lists the devices of the held places that are on a node after the latest call of the core. */
export function heldOnNode(book: ClusterBook, nodeName: string): readonly HeldDevices[] {
  return lostOnNode(book, nodeName).filter(({ app, uid }) =>
    book.partition?.applications.get(app.id)?.held?.some(({ shape }) => shape.key === uid),
  );
}
