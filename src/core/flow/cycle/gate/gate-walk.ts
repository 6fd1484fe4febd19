import type { AskSet, PartitionEntry, QueueEntry } from "../../../index/entries.js";
import type { View } from "../../../ledger/view.js";
import { nodeFilterOf } from "../../member/node-filter.js";
import type { Placement } from "../../planner/packing.js";
import type { Decision } from "../decision.js";
import { type Failure, isAtNodes, isFailure, waitAt } from "../failure.js";
import { findNodeToReserve } from "../find-node-to-reserve.js";
import { GateIterator } from "./gate-iterator.js";

/**
 * One pass over a leaf's unstarted gangs, in order. If none can start, they wait together on their
 * blocking resources.
 */
export class GateWalk {
  private readonly gangs: GateIterator;
  private readonly failures: Failure[] = [];

  /** Whether one of the gangs is eligible for a node reservation. */
  private wouldReserve = false;
  /** Whether such a gang fits only the capacity of another's reservation. */
  private isBehindReservation = false;

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    private readonly leaf: QueueEntry,
  ) {
    this.gangs = new GateIterator(view, leaf);
  }

  /** The first gang that can start and precedes `rival`, if one is given. */
  tryBefore(rival: AskSet | undefined): Decision | undefined {
    const { leaf, gangs } = this;
    const { admission } = gangs;
    if (!leaf.gate.isOpen) return undefined;
    for (const [gang, outcome] of gangs.before(rival)) {
      const { askClass } = gang;
      if (!isFailure(outcome)) return outcome;
      const placement = this.findNodeToReserve(gang, outcome);
      if (placement !== undefined) return { kind: "reserve", placement };
      if (askClass === null || !admission.infeasible.has(askClass)) this.failures.push(outcome);
    }
    if (!gangs.isDone) return undefined;
    this.dismissInfeasible();
    leaf.gate.close();
    for (const failure of this.failures) waitAt(this.partition, leaf.gate, failure);
    if (admission.blocksLaterGangs) this.partition.waiting.waitFor("cluster-change", leaf.gate);
    if (this.wouldReserve) this.partition.waiting.waitFor("unreserved-node", leaf.gate);
    if (this.isBehindReservation) this.partition.waiting.waitFor("placement", leaf.gate);
    return undefined;
  }

  /**
   * Finds a node for a blocked gang to reserve. Only under `quota`, where one placed member starts
   * the gang.
   */
  private findNodeToReserve(
    { reservationStatus, asks }: AskSet,
    failure: Failure,
  ): Placement | undefined {
    const isOnlyOne = this.partition.choices.startGate === "quota";
    if (!isOnlyOne || reservationStatus !== "eligible") return undefined;
    this.isBehindReservation ||= failure.at === "reserved";
    if (!isAtNodes(failure)) return undefined;
    this.wouldReserve = true;
    for (const ask of asks) {
      const kept = findNodeToReserve(ask, nodeFilterOf(this.view, ask));
      if (kept !== "refused") return kept;
    }
    return undefined;
  }

  /** Moves the infeasible gangs to a wait list of their own, because they block no other gang. */
  private dismissInfeasible(): void {
    for (const askClass of this.gangs.admission.infeasible) {
      askClass.leave();
      this.partition.waiting.waitFor("cluster-change", askClass);
    }
  }
}
