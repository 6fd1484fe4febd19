import type { Failure } from "../../core/flow/cycle/failure.js";
import { GateIterator } from "../../core/flow/cycle/gate/gate-iterator.js";
import type { AskClass } from "../../core/index/asks/ask-class.js";
import { demandOf } from "../../core/index/asks/eligibility.js";
import type { AskSet, PartitionEntry, QueueEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { describeFailure } from "../obstacles/describe-failure.js";
import { findCommon, isGated, ObstacleFinder } from "../obstacles/find-obstacle.js";
import { reservationsKey } from "../obstacles/reservations.js";

/** A pending reason; undefined: schedulable. */
type Reason = Obstacle | undefined;

/** Records the pending reason of a set of equivalent asks. */
type Count = (askSet: AskSet, reason: Reason) => void;

/** Counts the asks of a leaf by pending reason. */
export function countLeaf(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  count: Count,
): void {
  const common = findCommon(partition, leaf);
  const gangs: AskSet[] = [];
  const reasonOf = reasonsByClass(view, leaf);
  for (const { askSets } of leaf.applications) {
    for (const askSet of askSets.values()) {
      if (common !== undefined) count(askSet, common);
      else if (isGated(askSet)) gangs.push(askSet);
      else count(askSet, reasonOf(askSet));
    }
  }
  countGangs(view, leaf, gangs.sort(leaf.order), count);
}

/** Evaluates one ask set for all of its equivalence class that face the same reservations. */
function reasonsByClass(view: View, leaf: QueueEntry): (askSet: AskSet) => Reason {
  const reasons = new Map<AskClass, Map<string, Reason>>();
  const finder = new ObstacleFinder(view);
  return (askSet) => {
    const { askClass, asks, app } = askSet;
    const find = (): Reason => asks.first && finder.find(askSet, asks.first);
    // With backoff, a class holds all asks of one application, whatever their size.
    if (askClass === null || leaf.settings.backoff > 0) return find();
    const key =
      app.partition.reservations.all.length === 0 ? "" : reservationsKey(view, demandOf(askSet));
    return reasons.getOrInsertComputed(askClass, () => new Map()).getOrInsertComputed(key, find);
  };
}

function countGangs(view: View, leaf: QueueEntry, gangs: readonly AskSet[], count: Count): void {
  const failures = new GateIterator(view, leaf).findFailures(gangs);
  const reasons = new Map<Failure, Reason>();
  for (const askSet of gangs) {
    const failure = failures.get(askSet.app);
    const { first } = askSet.asks;
    if (failure === undefined || first === undefined) continue;
    count(
      askSet,
      reasons.getOrInsertComputed(failure, () => describeFailure(view, first, failure)),
    );
  }
}
