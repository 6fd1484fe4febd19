import { unreachable } from "../../base/fail.js";
import type { Waiter } from "../../index/door.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import type { Line } from "../../index/line.js";
import { doorAt } from "../../index/scarcity.js";
import type { Shortage } from "../../ledger/accounts.js";
import type { NodeID } from "../../model/node/node.js";
import type { PlanFailure } from "../planner/plan.js";
import type { AwaitingVictims } from "../preemption/nominate.js";
import type { Reserved } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";

/**
 * A failed scheduling attempt: a quota shortage, too little node capacity, a gang that does not
 * pack, or a node filter.
 */
export type Stop =
  | Shortage
  | PlanFailure
  | Reserved
  | AwaitingVictims
  /** An earlier gang of its leaf is blocked on the same resources. */
  | { readonly at: "gang"; readonly ahead: ApplicationEntry }
  /** Its required node is not registered. */
  | { readonly at: "unknown-node"; readonly nodeID: NodeID };

/** Whether an attempt failed. */
export function isStop(outcome: Decision | Stop): outcome is Stop {
  return "at" in outcome;
}

/** Whether the attempt failed at node selection, by capacity or by a filter. */
export function isAtNodes({ at }: Stop): boolean {
  return at === "nodes" || at === "host";
}

/** Moves an ask's whole class to the wait list for its failure. */
export function stopLine(partition: PartitionEntry, line: Line, stop: Stop): void {
  line.leave();
  waitAt(partition, line, stop);
}

/** Adds a waiter to the wait list for a failure. */
export function waitAt(partition: PartitionEntry, waiter: Waiter, stop: Stop): void {
  switch (stop.at) {
    case "account":
      doorAt(stop.account, stop.what).wait(waiter, stop.need);
      return;
    case "nodes": {
      const scarcest = partition.nodeIndex.scarcestOf(stop.size);
      const need = stop.size.amounts[stop.size.types.indexOf(scarcest)] ?? 0;
      partition.waiting.forResource(scarcest).wait(waiter, need, stop.size);
      return;
    }
    case "reserved":
      partition.waiting.forReservation.wait(waiter, 0);
      if (stop.heeds !== undefined) waitAt(partition, waiter, { at: "host", heeds: stop.heeds });
      return;
    case "victims":
      if (stop.on === null) {
        partition.waiting.forAnyNodeChange.wait(waiter, 0);
        partition.waiting.forReservation.wait(waiter, 0);
        return;
      }
      partition.waiting.forNode(stop.on.node).wait(waiter, 0);
      return waitAt(partition, waiter, { at: "nodes", size: stop.on.size });
    case "gang":
      // It is requeued with the gang that blocks it.
      return;
    case "unknown-node":
      partition.waiting.forNewNode.wait(waiter, 0);
      return;
    case "order":
      partition.waiting.forAnyNodeChange.wait(waiter, 0);
      return;
    case "host":
      partition.waiting.forHost.wait(waiter, 0, null, stop.heeds);
      return;
    default:
      unreachable(stop);
  }
}
