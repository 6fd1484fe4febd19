import { demandOfAsk } from "../../index/demand.js";
import type { MemberEntry } from "../../index/entries.js";
import { findShortageFor } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { type Terms, termsOf } from "../member/terms.js";
import { reservationsInWay } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";
import { findNode } from "./find-node.js";
import type { Stop } from "./stop.js";
import { tryDemand } from "./try-demand.js";
import { tryRequiredNode } from "./try-required-node.js";

/**
 * Finds a placement for an ask, or returns why there is none. Source: C-35, Q-89, Q-192.
 *
 * @param terms  its node filter; default: requested from the host if needed
 */
export function tryAsk(view: View, ask: MemberEntry, terms?: Terms): Decision | Stop {
  const { partition, gangState } = ask.app;
  const needsPlanner = ask.claim?.nominated || gangState?.topologyKey;
  if (ask.shape.requiredNode === null && (needsPlanner || partition.reservations.all.length > 0)) {
    const demand = demandOfAsk(ask);
    const inWay = reservationsInWay(view, demand);
    if (needsPlanner || inWay.length > 0) return tryDemand(view, demand, inWay);
  }
  const shortage = findShortageFor(ask);
  if (shortage !== undefined) return shortage;
  if (ask.shape.requiredNode !== null) return tryRequiredNode(ask, terms ?? termsOf(view, ask));
  const node = findNode(ask, terms ?? termsOf(view, ask));
  return "at" in node ? node : { kind: "place", placement: { ask, node } };
}
