import type { Order } from "../../base/order.js";
import type { Bundle, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { Head } from "../../index/head.js";
import type { Line } from "../../index/line.js";
import { OrderedList } from "../../index/ordered.js";
import type { View } from "../../ledger/view.js";
import { termsOf } from "../member/terms.js";
import type { Placement } from "../planner/packing.js";
import type { Decision } from "./decision.js";
import { findToKeep } from "./find-to-keep.js";
import { Gatekeeper } from "./gatekeeper.js";
import { isAtNodes, isStop, type Stop, waitAt } from "./stop.js";

/**
 * One pass over a leaf's unstarted gangs, in order. If none can start, they wait together on their
 * blocking resources. Source: G-20.
 */
export class GateWalk {
  private readonly keeper: Gatekeeper;
  private readonly next: Head<Bundle>;
  private readonly stops: Stop[] = [];
  /** The gang classes of which the host has filtered out a gang. */
  private readonly refused = new Set<Line>();
  /** Whether one of the gangs is eligible for a node reservation. */
  private wouldKeep = false;

  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    private readonly leaf: QueueEntry,
  ) {
    this.keeper = new Gatekeeper(view);
    this.next = new Head(gangsInOrder(leaf, this.refused));
  }

  /** The first gang that can start and precedes `rival`, if one is given. */
  tryBefore(rival: Bundle | undefined): Decision | undefined {
    const { leaf, keeper, next } = this;
    if (!leaf.gate.isOpen) return undefined;
    while (next.item !== undefined && keeper.first === undefined) {
      if (rival !== undefined && leaf.order(rival, next.item) < 0) return undefined;
      const { line } = next.item;
      const outcome = keeper.ask(next.item);
      if (!isStop(outcome)) return outcome;
      const placement = this.findToKeep(next.item, outcome);
      if (placement !== undefined) return { kind: "reserve", placement };
      if (outcome.at === "host" && line !== null) this.refused.add(line);
      if (line === null || !keeper.never.has(line)) this.stops.push(outcome);
      next.step();
    }
    this.dismissNever();
    leaf.gate.close();
    for (const stop of this.stops) waitAt(this.partition, leaf.gate, stop);
    if (keeper.holdsBack) this.partition.waiting.forSmallerCluster.wait(leaf.gate, 0);
    if (this.wouldKeep) this.partition.waiting.forUnreservedNode.wait(leaf.gate, 0);
    return undefined;
  }

  /** Under `quota`, the first placed member starts the gang, so it may reserve a node. */
  private findToKeep({ standing, asks }: Bundle, stop: Stop): Placement | undefined {
    const isOnlyOne = this.partition.choices.startGate === "quota";
    if (!isOnlyOne || standing !== "ripe" || !isAtNodes(stop)) return undefined;
    this.wouldKeep = true;
    for (const ask of asks) {
      const kept = findToKeep(ask, termsOf(this.view, ask));
      if (kept !== "refused") return kept;
    }
    return undefined;
  }

  /** An infeasible gang blocks no other, so it waits separately. */
  private dismissNever(): void {
    for (const line of this.keeper.never) {
      line.leave();
      this.partition.waiting.forClusterChange.wait(line, 0);
    }
  }
}

/** Yields one gang per class. If the host filters one out, also yields the rest of its class. */
export function* gangsInOrder(
  { gate, order }: QueueEntry,
  refused: ReadonlySet<Line>,
): Generator<Bundle> {
  const others = new OrderedList<Bundle>(order);
  for (const line of gate.lines) {
    const { first } = line.bundles;
    if (first === undefined) continue;
    yield* takeBefore(first, others, order);
    yield first;
    if (refused.has(line)) for (const each of line.bundles) if (each !== first) others.insert(each);
  }
  yield* others;
}

/** Removes and yields the gangs that precede `rival`. */
function* takeBefore(
  rival: Bundle,
  bundles: OrderedList<Bundle>,
  order: Order<Bundle>,
): Generator<Bundle> {
  for (
    let { first } = bundles;
    first !== undefined && order(first, rival) < 0;
    { first } = bundles
  ) {
    bundles.remove(first);
    yield first;
  }
}
