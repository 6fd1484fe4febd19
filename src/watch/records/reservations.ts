import type { Ask } from "../../core/model/application/ask.js";
import { holdersIn } from "../../core/model/invariants/gangs.js";
import type { NodeID } from "../../core/model/node/node.js";
import type { Partition } from "../../core/model/partition/partition.js";

/** A reserved node and the holder of the reservation. */
export interface Reservation {
  readonly node: NodeID;
  readonly applicationID: string;
  /** Null: for a whole gang. */
  readonly ask: string | null;
}

/** The nodes reserved for an application's asks, in no particular order. */
export function reservationsOf(applicationID: string, asks: Iterable<Ask>): readonly Reservation[] {
  return [...asks].flatMap(({ key, claim }) => {
    const node = claim === null || claim.kind === "takeover" ? null : claim.nodeID;
    return node === null ? [] : [{ node, applicationID, ask: key }];
  });
}

/**
 * The nodes that the partition's reservations plan for their holders. They are provisional: a
 * holder starts wherever it fits first.
 */
export function provisionalNodes(partition: Partition): readonly Reservation[] {
  return holdersIn(partition).flatMap(({ applicationID, allocationKey: ask = null, nodes }) =>
    nodes.map((node) => ({ node, applicationID, ask })),
  );
}

/** All node reservations of a partition. */
export function listReservations(partition: Partition): readonly Reservation[] {
  const claimed = [...partition.applications.rows()].flatMap(({ id, asks }) =>
    reservationsOf(id, asks.rows()),
  );
  return [...claimed, ...provisionalNodes(partition)];
}
