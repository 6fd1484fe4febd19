import { ascending, compare } from "../../core/base/order.js";
import type { Allocation } from "../../core/model/application/allocation.js";
import { availableOn, type Node } from "../../core/model/node/node.js";
import type { NodeWindow } from "../../core/model/node/window.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { usedPercent } from "../../query/sparse/percent.js";
import { type AllocationRecord, allocationRecord, type ForeignRecord } from "./member.js";
import { omitEmpty } from "./omit-empty.js";
import { listReservations, type Reservation } from "./reservations.js";

/** A node and its allocations. */
export interface NodeRecord {
  /** The id under which the node was registered. */
  readonly nodeID: string;
  /** The attribute `si/hostname` or `si.io/hostname`. */
  readonly hostName?: string;
  /** The attribute `si/rackname` or `si.io/rackname`. */
  readonly rackName?: string;
  /** The node's labels. */
  readonly attributes?: Readonly<Record<string, string>>;
  /** The node's total resources. */
  readonly capacity?: Resources;
  /** The resources that this scheduler has allocated on it. */
  readonly allocated?: Resources;
  /** The resources that allocations of other schedulers use. */
  readonly occupied?: Resources;
  /** Free capacity; negative if the node is overcommitted. */
  readonly available?: Resources;
  /** The allocated percentage of its capacity, by resource type. */
  readonly utilized?: Resources;
  /** Its allocations, in the order in which they were placed. */
  readonly allocations?: readonly AllocationRecord[];
  /** The allocations of other schedulers, sorted by key. */
  readonly foreignAllocations?: readonly ForeignRecord[];
  /** False while the node is draining, and takes no new allocations. */
  readonly schedulable: boolean;
  /** The periods in which the node is closed or booked. Their times are in ms. */
  readonly windows?: readonly NodeWindow[];
  /** Whether the node has a reservation. */
  readonly isReserved: boolean;
  /** What it is reserved for: `<application>|<ask>`, or only the application for a whole gang. */
  readonly reservations?: readonly string[];
}

/** The nodes of a partition, by id; none where there is no such partition. */
export function listNodes(state: SchedulerState, partitionName?: string): readonly NodeRecord[] {
  const partition = findPartition(state, partitionName);
  return partition ? nodeRecords(partition, [...partition.nodes.keys()].sort(compare)) : [];
}

/** Returns the records of the nodes with these ids. Skips unknown ids. */
export function nodeRecords(partition: Partition, ids: readonly string[]): readonly NodeRecord[] {
  const { applications, nodes } = partition;
  const wanted = new Set(ids);
  const allocations = [...applications.rows()].flatMap((app) =>
    [...app.allocations.rows()].filter(({ nodeID }) => wanted.has(nodeID)),
  );
  const placed = Map.groupBy(allocations, ({ nodeID }) => nodeID);
  const reservations = Map.groupBy(listReservations(partition), ({ node }) => node);
  return ids
    .flatMap((id) => nodes.get(id) ?? [])
    .map((node) => nodeRecord(node, placed.get(node.id) ?? [], reservations.get(node.id) ?? []));
}

function nodeRecord(
  node: Node,
  placed: Allocation[],
  reservations: readonly Reservation[],
): NodeRecord {
  const { id, attributes, total, allocated, occupied, schedulable } = node;
  return {
    nodeID: id,
    schedulable,
    isReserved: reservations.length > 0,
    ...omitEmpty({
      hostName: attributes["si/hostname"] ?? attributes["si.io/hostname"],
      rackName: attributes["si/rackname"] ?? attributes["si.io/rackname"],
      attributes,
      windows: node.windows,
      capacity: total,
      allocated,
      occupied,
      available: availableOn(node),
      utilized: usedPercent(total, allocated),
      allocations: placed.sort(ascending(({ order }) => order)).map(allocationRecord),
      foreignAllocations: foreignOn(node),
      reservations: reservations.map(keyOf).sort(),
    }),
  };
}

function keyOf({ applicationID, ask }: Reservation): string {
  return ask === null ? applicationID : `${applicationID}|${ask}`;
}

function foreignOn({ id, foreign }: Node): readonly ForeignRecord[] {
  return [...foreign.entries()]
    .sort(ascending(([key]) => key))
    .map(([allocationKey, resource]) => ({
      allocationKey,
      nodeId: id,
      ...omitEmpty({ resource }),
    }));
}
