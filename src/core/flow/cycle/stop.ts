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
 * What stands in the way of an ask, and where: an account lacks something, no node has room for
 * (enough of) a size, the members of a gang fit the nodes one by one and not together, or the host
 * refuses.
 */
export type Stop =
  | Shortage
  | PlanFailure
  | Reserved
  | AwaitingVictims
  /** An earlier gang of its leaf is held, and both need the same. */
  | { readonly at: "gang"; readonly ahead: ApplicationEntry }
  /** The only node that it can run on is not there. */
  | { readonly at: "unknown-node"; readonly nodeID: NodeID };

/** Whether a try has come to nothing. */
export function isStop(outcome: Decision | Stop): outcome is Stop {
  return "at" in outcome;
}

/** Whether no node takes an ask, for want of room or as the host refuses. */
export function isAtNodes({ at }: Stop): boolean {
  return at === "nodes" || at === "host";
}

/** Lets all who are like it wait with an ask where it was stopped. */
export function stopLine(partition: PartitionEntry, line: Line, stop: Stop): void {
  line.leave();
  waitAt(partition, line, stop);
}

/** Lets somebody wait where it was stopped, until that may have changed. */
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
      // It waits with the one that holds it back.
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
