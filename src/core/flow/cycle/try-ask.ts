import { demandOfAsk } from "../../index/asks/demand.js";
import type { MemberEntry } from "../../index/entries.js";
import { placesFor } from "../../ledger/held-places.js";
import { findShortageFor } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { type NodeFilter, nodeFilterOf } from "../member/node-filter.js";
import { blockingReservations } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";
import type { Failure } from "./failure.js";
import { findNode } from "./find-node.js";
import { tryDemand } from "./try-demand.js";
import { tryFlavors } from "./try-flavors.js";
import { tryRequiredNode } from "./try-required-node.js";

/**
 * Finds a placement for an ask, or returns why there is none.
 *
 * @param filter  its node filter; default: requested from the host if needed
 */
export function tryAsk(view: View, ask: MemberEntry, filter?: NodeFilter): Decision | Failure {
  if (ask.size.wanted !== undefined)
    return tryFlavors(demandOfAsk(ask), ({ first }) => tryAsk(view, first));
  const { partition, gangState } = ask.app;
  if (ask.app.heldPlaces !== null && placesFor(demandOfAsk(ask)).length > 0)
    return tryDemand(view, demandOfAsk(ask));
  const needsPlanner = ask.claim?.kind === "nomination" || gangState?.topologyKey;
  if (ask.shape.requiredNode === null && (needsPlanner || partition.reservations.all.length > 0)) {
    const demand = demandOfAsk(ask);
    const blocking = blockingReservations(view, demand);
    if (needsPlanner || blocking.length > 0) return tryDemand(view, demand, blocking);
  }
  const shortage = findShortageFor(ask);
  if (shortage !== undefined) return shortage;
  if (ask.shape.requiredNode !== null)
    return tryRequiredNode(ask, filter ?? nodeFilterOf(view, ask));
  const node = findNode(ask, filter ?? nodeFilterOf(view, ask));
  return "at" in node ? node : { kind: "place", placement: { ask, node } };
}
