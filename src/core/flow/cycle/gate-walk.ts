import type { Order } from "../../base/order.js";
import type { AskClass } from "../../index/asks/ask-class.js";
import { Cursor } from "../../index/collections/cursor.js";
import { OrderedList } from "../../index/collections/ordered.js";
import type { AskSet, PartitionEntry, QueueEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { nodeFilterOf } from "../member/node-filter.js";
import type { Placement } from "../planner/packing.js";
import type { Decision } from "./decision.js";
import { type Failure, isAtNodes, isFailure, waitAt } from "./failure.js";
import { findNodeToReserve } from "./find-node-to-reserve.js";
import { GangAdmission } from "./gang-admission.js";

/**
 * One pass over a leaf's unstarted gangs, in order. If none can start, they wait together on their
 * blocking resources. Source: G-20.
 */
export class GateWalk {
  private readonly admission: GangAdmission;
  private readonly next: Cursor<AskSet>;
  private readonly failures: Failure[] = [];
  /** The gang classes of which the host has filtered out a gang. */
  private readonly refused = new Set<AskClass>();
  /** Whether one of the gangs is eligible for a node reservation. */
  private wouldReserve = false;

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    private readonly leaf: QueueEntry,
  ) {
    this.admission = new GangAdmission(view);
    this.next = new Cursor(gangsInOrder(leaf, this.refused));
  }

  /** The first gang that can start and precedes `rival`, if one is given. */
  tryBefore(rival: AskSet | undefined): Decision | undefined {
    const { leaf, admission, next } = this;
    if (!leaf.gate.isOpen) return undefined;
    while (next.item !== undefined && admission.first === undefined) {
      if (rival !== undefined && leaf.order(rival, next.item) < 0) return undefined;
      const { askClass } = next.item;
      const outcome = admission.admit(next.item);
      if (!isFailure(outcome)) return outcome;
      const placement = this.findNodeToReserve(next.item, outcome);
      if (placement !== undefined) return { kind: "reserve", placement };
      if (outcome.at === "host" && askClass !== null) this.refused.add(askClass);
      if (askClass === null || !admission.infeasible.has(askClass)) this.failures.push(outcome);
      next.step();
    }
    this.dismissInfeasible();
    leaf.gate.close();
    for (const failure of this.failures) waitAt(this.partition, leaf.gate, failure);
    if (admission.blocksLaterGangs) this.partition.waiting.waitFor("smaller-cluster", leaf.gate);
    if (this.wouldReserve) this.partition.waiting.waitFor("unreserved-node", leaf.gate);
    return undefined;
  }

  /** Under `quota`, the first placed member starts the gang, so it may reserve a node. */
  private findNodeToReserve(
    { reservationStatus, asks }: AskSet,
    failure: Failure,
  ): Placement | undefined {
    const isOnlyOne = this.partition.choices.startGate === "quota";
    if (!isOnlyOne || reservationStatus !== "eligible" || !isAtNodes(failure)) return undefined;
    this.wouldReserve = true;
    for (const ask of asks) {
      const kept = findNodeToReserve(ask, nodeFilterOf(this.view, ask));
      if (kept !== "refused") return kept;
    }
    return undefined;
  }

  /** An infeasible gang blocks no other, so it waits separately. */
  private dismissInfeasible(): void {
    for (const askClass of this.admission.infeasible) {
      askClass.leave();
      this.partition.waiting.waitFor("cluster-change", askClass);
    }
  }
}

/** Yields one gang per class. If the host filters one out, also yields the rest of its class. */
export function* gangsInOrder(
  { gate, order }: QueueEntry,
  refused: ReadonlySet<AskClass>,
): Generator<AskSet> {
  const others = new OrderedList<AskSet>(order);
  for (const askClass of gate.askClasses) {
    const { first } = askClass.askSets;
    if (first === undefined) continue;
    yield* takeBefore(first, others, order);
    yield first;
    if (refused.has(askClass))
      for (const each of askClass.askSets) if (each !== first) others.insert(each);
  }
  yield* others;
}

/** Removes and yields the gangs that precede `rival`. */
function* takeBefore(
  rival: AskSet,
  askSets: OrderedList<AskSet>,
  order: Order<AskSet>,
): Generator<AskSet> {
  for (
    let { first } = askSets;
    first !== undefined && order(first, rival) < 0;
    { first } = askSets
  ) {
    askSets.remove(first);
    yield first;
  }
}
