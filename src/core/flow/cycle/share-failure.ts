import type { AskClass } from "../../index/asks/ask-class.js";
import type { Demand } from "../../index/asks/demand.js";
import { demandOf, needsNodesAtOnce } from "../../index/asks/eligibility.js";
import type { AskSet, PartitionEntry } from "../../index/entries.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import type { EqualDemands } from "../../index/waiting/equal-demands.js";
import type { View } from "../../ledger/view.js";
import { hasHostFilter } from "../member/node-filter.js";
import { allowedDomains, innermostCohort } from "../planner/cohort.js";
import { mayHold } from "../planner/place-cohort.js";
import { conditionsKeyOf, findShortBound, isPlan } from "../planner/plan.js";
import {
  blockingReservations,
  findReservedHeadroom,
  isDrainingFor,
  planAround,
  type Reserved,
} from "../reservation/backfill.js";
import { mayYieldToLeaf } from "../reservation/precedence.js";
import { likelyRunTime, runTimeAgainst } from "../reservation/run-time.js";
import { type Failure, waitAt } from "./failure.js";

// A full cluster has the same few job shapes waiting in every queue. Whether one fits depends on
// the nodes and on the reservations ahead of it, not on its queue. So the classes of all leaves
// that failed for such a reason wait together, and one check answers for all of them. The check
// only rules out: a class that passes it returns to its leaf and is tried in its turn.

/** Lets a class wait with equal demands. False if its failure is its own. */
export function shareFailure(askClass: AskClass, demand: Demand, failure: Failure): boolean {
  if (!dependsOnlyOnKey(demand) || (failure.at !== "nodes" && !lacksSpareNodes(failure)))
    return false;
  const { partition } = demand.app;
  askClass.leave();
  wait(partition, partition.equalDemands.join(demand.key, askClass), failure);
  return true;
}

/** Requeues the classes of the woken groups, unless they would fail again. */
export function reviewSharedFailures(view: View, partition: PartitionEntry): void {
  const { woken } = partition.equalDemands;
  for (const group of woken) {
    woken.delete(group);
    const askSet = group.first?.askSets.first;
    const demand = askSet && demandOf(askSet);
    if (demand?.key === group.key && dependsOnlyOnKey(demand) && lacksCapacity(demand)) {
      wait(partition, group, { at: "nodes", size: demand.first.size });
      continue;
    }
    const check = new BackfillCheck(view, group.key);
    group.requeueUpTo(0, ({ waiter }) => !check.isBlocked(waiter));
    if (group.first !== undefined && check.failure !== undefined)
      wait(partition, group, check.failure);
  }
}

function wait(partition: PartitionEntry, group: EqualDemands, failure: Failure): void {
  if (group.waitsFor.has(failure.at) || partition.equalDemands.woken.has(group)) return;
  group.waitsFor.add(failure.at);
  waitAt(partition, group, failure);
}

/** Not so with held or nominated capacity, a required node, or members that fix a domain. */
function dependsOnlyOnKey({ app, asks, first, sizes, remainder }: Demand): boolean {
  if (sizes.length > 1 || remainder !== undefined || app.held !== null) return false;
  if (app.nominatedCount > 0 || first.mayReserve || first.shape.requiredNode !== null) return false;
  const { gangState } = app;
  return !gangState?.topologyKey || (gangState.live === 0 && app.pendingCount === asks.length);
}

function lacksSpareNodes(failure: Failure): failure is Reserved {
  return failure.at === "reserved" && failure.scope === null && failure.requeueHint === undefined;
}

function lacksCapacity(demand: Demand): boolean {
  const { partition, gangState } = demand.app;
  const { nodeIndex: nodes } = partition;
  if (findShortBound(nodes, demand) !== undefined) return true;
  if (!gangState?.topologyKey) return false;
  const cohort = innermostCohort(demand);
  return !allowedDomains(partition, cohort, nodes.everywhere).some((domain) =>
    mayHold({ nodes }, cohort, domain),
  );
}

function blocksEveryLeaf(entry: ReservationEntry | undefined): boolean {
  return entry !== undefined && entry.nodes.size > 0 && needsNodesAtOnce(entry.demand);
}

/** Finds the classes that reservations still block, planning once per set of reservations. */
class BackfillCheck {
  /** Of a class that is blocked. */
  failure: Reserved | undefined;
  /** A reservation that alone leaves no space for the demand, whatever its leaf. */
  private holder: ReservationEntry | undefined;
  private readonly known: { blocking: readonly ReservationEntry[]; isBlocked: boolean }[] = [];

  constructor(
    private readonly view: View,
    private readonly key: string,
  ) {}

  isBlocked(askClass: AskClass): boolean {
    if (this.isStillTooLong(askClass)) return true;
    const { askSets } = askClass;
    const { first } = askSets;
    if (first === undefined || !this.blocks(first, askSets)) return false;
    const runTime = this.holder && runTimeAgainst(this.view, this.holder);
    if (runTime !== undefined) {
      const ms = runTime(askSets.findLeast(runTime) ?? first);
      askClass.shortest = { leaf: first.app.queue, runTime, ms };
    }
    // A `due` leaf may start with its shortest job.
    const isDue = askSets.size > 1 && first.app.queue.settings.applicationSortPolicy === "due";
    return !isDue || this.blocks(askSets.findLeast(likelyRunTime) ?? first, askSets);
  }

  /** The usual answer for all but the first class. It visits none of the class's applications. */
  private isStillTooLong({ shortest }: AskClass): boolean {
    const { holder, view } = this;
    if (holder === undefined || shortest?.runTime !== runTimeAgainst(view, holder)) return false;
    return view.now + shortest.ms > holder.startAt && !mayYieldToLeaf(holder, shortest.leaf);
  }

  private blocks(askSet: AskSet, askSets: AskClass["askSets"]): boolean {
    const { view } = this;
    const demand = demandOf(askSet);
    if (demand.key !== this.key || !dependsOnlyOnKey(demand)) return false;
    const blocking = blockingReservations(view, demand);
    const isOrdinary = (entry: ReservationEntry): boolean =>
      !isDrainingFor(view, entry, demand) &&
      (askSets.size === 1 ||
        askSets.findAtMost(runTimeAgainst(view, entry), entry.startAt - view.now) === undefined);
    if (blocking.length === 0 || !blocking.every(isOrdinary)) return false;
    if (findReservedHeadroom(demand, blocking) || conditionsKeyOf(view, demand) !== "")
      return false;
    const same = this.known.find(
      (each) =>
        each.blocking.length === blocking.length &&
        each.blocking.every((entry, i) => entry === blocking[i]),
    );
    if (same !== undefined) return same.isBlocked;
    const outcome = planAround(view, demand, blocking);
    const isBlocked = !isPlan(outcome) && lacksSpareNodes(outcome);
    if (isBlocked) this.failure = outcome;
    if (isBlocked && blocking.length === 1 && !hasHostFilter(view) && blocksEveryLeaf(blocking[0]))
      [this.holder] = blocking;
    this.known.push({ blocking, isBlocked });
    return isBlocked;
  }
}
