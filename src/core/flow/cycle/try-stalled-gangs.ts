import { ascending, descending, inOrder } from "../../base/order.js";
import { findGangDemand, isBeforeGate } from "../../index/asks/eligibility.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import { findStopped } from "../../index/queues/find-up.js";
import { heldPlacesOf } from "../../ledger/held-places.js";
import { findDemandShortage } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Decision } from "./decision.js";
import { isFailure } from "./failure.js";
import { tryUnnominated } from "./try-demand.js";

const takerOrder = inOrder<ApplicationEntry>(
  descending(({ priorities }) => priorities.highest),
  ascending(({ submission }) => submission.sequence),
);

/**
 * Starts a gang on the places of stalled gangs: those that have no running member, have asked for
 * their minimum, and cannot start. Two gangs of three that hold two nodes and one would otherwise
 * both wait until their places expire. Only a gang that holds places itself may take them, so new
 * work gains nothing. It follows the other starts, so no gang can start on its own.
 */
export function tryStalledGangs(view: View, { holding }: PartitionEntry): Decision | undefined {
  if (holding.size < 2) return undefined;
  const demands = [...holding]
    .filter((app) => app.nominatedCount === 0 && heldPlacesOf(app, "replacement").length > 0)
    .sort(takerOrder)
    .flatMap((app) => findGangDemand(app) ?? []);
  const stalled = demands
    .filter(({ app }) => app.gangState?.live === 0)
    .flatMap(({ app }) => heldPlacesOf(app, "replacement"));
  for (const demand of demands) {
    const { app } = demand;
    const places = stalled.filter((place) => place.app !== app);
    if (places.length === 0 || isBeforeGate(app) || findStopped(app.queue) !== undefined) continue;
    const start = tryUnnominated(view, demand, places);
    if (isFailure(start) || start.kind !== "startGang") continue;
    const needsQuota = tentatively(app.partition, (transaction) => {
      transaction.liftHeldPlaces(demand);
      return findDemandShortage(start.demand) !== undefined;
    });
    const used = new Set(start.placements.map(({ node }) => node));
    const taken = places.filter(({ node }) => needsQuota || (node !== null && used.has(node)));
    return { ...start, takes: { places: taken, needsQuota } };
  }
  return undefined;
}
