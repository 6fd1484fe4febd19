import type { Table } from "../../base/table.js";
import { minus, type Resources } from "../resources/resources.js";
import type { NodeWindow } from "./window.js";

/** The name of a node; unique in its partition. */
export type NodeID = string;

/** A machine that can hold allocations. Belongs to exactly one partition. */
export interface Node {
  /** The name of the node; unique in its partition. */
  readonly id: NodeID;
  /** Labels such as host name, rack and instance type. Updatable with `updatesAttributes`. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Capacity, as the shim reported it. */
  readonly total: Resources;
  /**
   * The sum of its allocations, and of the asks that will replace a placeholder of another node
   * here.
   */
  readonly allocated: Resources;
  /** The allocations of other schedulers, by key. @hidden */
  readonly foreign: Table<Resources>;
  /** The sum of the foreign allocations. @hidden */
  readonly occupied: Resources;
  /** False while the node is draining and accepts no new allocations. */
  readonly schedulable: boolean;
  /** The windows that have not ended yet. Absent: none. @hidden */
  readonly windows?: readonly NodeWindow[];
}

/** A node's free capacity; negative if it is overcommitted. */
export function availableOn(node: Node): Resources {
  return minus(minus(node.total, node.allocated), node.occupied);
}
