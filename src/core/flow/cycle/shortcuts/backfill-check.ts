import type { AskClass } from "../../../index/asks/ask-class.js";
import type { Demand } from "../../../index/asks/demand.js";
import { demandOf, needsNodesAtOnce } from "../../../index/asks/eligibility.js";
import type { AskSet } from "../../../index/entries.js";
import type { ReservationEntry } from "../../../index/reservations/reservation-entry.js";
import type { GroupedClass } from "../../../index/waiting/equal-demands.js";
import type { View } from "../../../ledger/view.js";
import type { Sum } from "../../../model/resources/amounts.js";
import { hasHostFilter } from "../../member/node-filter.js";
import { conditionsKeyOf, isPlan } from "../../planner/plan.js";
import {
  blockingReservations,
  findReservedHeadroom,
  planAround,
  type Reserved,
} from "../../reservation/backfill.js";
import { mayYieldToLeaf } from "../../reservation/precedence.js";
import { likelyRunTime, runTimeAgainst } from "../../reservation/run-time.js";
import type { Failure } from "../failure.js";

/** Not so with held or nominated capacity, a required node, or members that fix a domain. */
export function dependsOnlyOnKey({ app, asks, first, sizes, remainder }: Demand): boolean {
  if (sizes.length > 1 || remainder !== undefined || app.held !== null) return false;
  if (app.nominatedCount > 0 || first.mayReserve || first.shape.requiredNode !== null) return false;
  const { gangState } = app;
  return !gangState?.topologyKey || (gangState.live === 0 && app.pendingCount === asks.length);
}

/** Whether only the nodes of a reservation are in the way. */
export function lacksSpareNodes(failure: Failure): failure is Reserved {
  return failure.at === "reserved" && failure.scope === null && failure.requeueHint === undefined;
}

/** Whether a reservation stands in the way of gangs and single asks, unless it yields to them. */
export function blocksEveryLeaf(entry: ReservationEntry | undefined): boolean {
  return entry !== undefined && entry.nodes.size > 0 && needsNodesAtOnce(entry.demand);
}

/** Finds the classes that reservations still block, planning once per set of reservations. */
export class BackfillCheck {
  /** Of a class that is blocked. */
  failure: Reserved | undefined;
  private readonly known: { blocking: readonly ReservationEntry[]; isBlocked: boolean }[] = [];

  /**
   * @param key  that of the demands; `total` is their size, if known
   * @param holder  a reservation that alone leaves no space for the demand, whatever its leaf
   */
  constructor(
    private readonly view: View,
    private readonly key: string,
    private readonly total: Sum | undefined,
    private holder: ReservationEntry | undefined,
  ) {
    this.failure = holder && { at: "reserved", reservation: holder, scope: null };
  }

  isBlocked(grouped: GroupedClass): boolean {
    if (this.isStillTooLong(grouped)) return true;
    const { waiter: askClass } = grouped;
    const { askSets } = askClass;
    const { first } = askSets;
    if (first === undefined || !this.blocks(first, askSets)) return false;
    const runTime = this.holder && runTimeAgainst(this.view, this.holder);
    if (runTime !== undefined) {
      const ms = runTime(askSets.findLeast(runTime) ?? first);
      askClass.shortest = { runTime, ms };
    }
    // A `due` leaf may start with its shortest job.
    const isDue = askSets.size > 1 && first.app.queue.settings.applicationSortPolicy === "due";
    return !isDue || this.blocks(askSets.findLeast(likelyRunTime) ?? first, askSets);
  }

  /** The usual answer. It visits none of the class's applications. */
  isStillTooLong({ waiter: { shortest }, leaf }: GroupedClass): boolean {
    const { holder, view } = this;
    if (holder === undefined || shortest?.runTime !== runTimeAgainst(view, holder)) return false;
    return view.now + shortest.ms > holder.startAt && !mayYieldToLeaf(holder, leaf, this.total);
  }

  private blocks(askSet: AskSet, askSets: AskClass["askSets"]): boolean {
    const { view } = this;
    const demand = demandOf(askSet);
    if (demand.key !== this.key || !dependsOnlyOnKey(demand)) return false;
    const blocking = blockingReservations(view, demand);
    const isOrdinary = (entry: ReservationEntry): boolean =>
      askSets.size === 1 ||
      askSets.findAtMost(runTimeAgainst(view, entry), entry.startAt - view.now) === undefined;
    if (blocking.length === 0 || !blocking.every(isOrdinary)) return false;
    if (this.holder !== undefined && blocking.includes(this.holder)) return true;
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
