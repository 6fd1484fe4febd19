import type { Ask } from "../../core/model/application/ask.js";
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

/** All node reservations of a partition. */
export function listReservations({ applications, gangClaim }: Partition): readonly Reservation[] {
  const forAsks = [...applications.rows()].flatMap(({ id, asks }) =>
    reservationsOf(id, asks.rows()),
  );
  if (gangClaim === null) return forAsks;
  const { applicationID, nodes } = gangClaim;
  return [...forAsks, ...nodes.map((node) => ({ node, applicationID, ask: null }))];
}
