// A search for victims reads the running work of a leaf from the cheapest to the most expensive.
// Building that list for every search would be too slow, so this file keeps it between searches. A
// change only marks its application, and `victimsIn` later replaces the entries of the marked
// applications.
//
// Lost work grows with time, and faster for a larger member. For example, a task of 8 GPUs that is
// 10 minutes old is cheaper than one of 1 GPU that is 2 hours old, but an hour later it is not. The
// list is therefore priced and sorted again whenever the time has changed.

import type { Millis } from "../../../base/time.js";
import { keyedSum, totalOf } from "../../../index/asks/demand.js";
import { isLive } from "../../../index/asks/member-status.js";
import type {
  ApplicationEntry,
  MemberEntry,
  PartitionEntry,
  QueueEntry,
} from "../../../index/entries.js";
import { type ListedVictim, VictimList } from "../../../index/preemption/victim-list.js";
import { usesNodes } from "../../../ledger/entitlement/borrowing.js";
import { unsavedSince } from "../../../ledger/entitlement/lost-work-budget.js";
import { mayBeReclaimed } from "../../../ledger/evictions.js";
import { shareOf } from "../../../policy/node-order/packing.js";
import { costOrderBehindFence, costOrderInLeaf } from "../../../policy/victim-order/unit-order.js";
import {
  baseCostOf,
  countedRunMs,
  lostShareOf,
  surplusAround,
  surplusOfTree,
  turnEndsAt,
} from "./victim-cost.js";

const maxEndedVictims = 32;

/**
 * Brings a leaf's list of victims up to date and returns it, roughly the cheapest first. Members
 * that have ended at this very instant may still be in it.
 *
 * A mark in `changed` alone forces no update. Only a new time does, or a change that may add or
 * reorder victims.
 */
export function victimsIn(partition: PartitionEntry, leaf: QueueEntry, now: Millis): VictimList {
  const { everywhere } = partition.nodeIndex;
  // The entries refer to nodes by their ordinals, which a new `everywhere` changes.
  if (leaf.victims?.everywhere !== everywhere)
    leaf.victims = new VictimList(everywhere, [...leaf.applications].filter(usesNodes));
  const list = leaf.victims;
  if (list.changedGangs.size > 0) {
    // A gang that has lost one member may have no surplus left, so its other members cost more. A
    // gang that was evicted whole has nothing left to reorder.
    for (const { members } of list.changedGangs)
      if ([...members.values()].some(mayBeReclaimed)) list.at = null;
    list.changedGangs.clear();
  }
  if (list.at !== now) update(list, now);
  if (list.changed.size === 0) return list;
  // Suppose that 100 searches run at one instant, and each evicts the cheapest member. The end of a
  // member forces no update, so every search would pass all earlier victims. Cut those off.
  const first = list.victims.findIndex(({ member }) => mayBeReclaimed(member));
  if (first > maxEndedVictims) {
    list.victims = list.victims.slice(first);
    list.behindFence = null;
  }
  return list;
}

/** The victims of a list, in their order as seen from outside a priority fence. */
export function sortBehindFence(list: VictimList): readonly ListedVictim[] {
  const { victims } = list;
  const first = victims[0];
  const last = victims.at(-1);
  // The fence hides only priorities and penalties. If those are all equal, the order is the same.
  if (first?.priority === last?.priority && first?.penalty === last?.penalty) return victims;
  list.behindFence ??= [...victims].sort(costOrderBehindFence);
  return list.behindFence;
}

/**
 * Lists the changed applications again, and prices and sorts all victims for a new time. Costs grow
 * at different rates, but the old order is almost right, and so sorts in linear time.
 */
function update(list: VictimList, now: Millis): void {
  const { byApplication, changed } = list;
  const added: (readonly ListedVictim[])[] = [];
  for (const app of changed) {
    // Flag the application's old entries, so that one pass below can remove them all.
    for (const victim of byApplication.get(app) ?? []) victim.isReplaced = true;
    const own = app.isRemoved ? [] : listApplication(app, now);
    if (own.length > 0) byApplication.set(app, own);
    else byApplication.delete(app);
    added.push(own);
  }
  // Build a new array, because a search may still be reading the old one.
  const victims = list.victims.filter(({ isReplaced }) => !isReplaced).concat(added.flat());
  for (const victim of victims) victim.lostWork = lostWorkOf(victim, now);
  list.victims = victims.sort(costOrderInLeaf);
  // By these sizes, a search can rule out the whole leaf.
  if (changed.size > 0)
    list.unitSizes = [...new Map(victims.map(({ unitSize: size }) => [size?.key, size])).values()];
  list.at = now;
  list.behindFence = null;
  changed.clear();
}

function lostWorkOf({ member, share, since, isSurplus }: ListedVictim, now: Millis): number {
  if (!Number.isNaN(share)) return share * countedRunMs(since, now);
  const around = surplusAround(member);
  // As in `listApplication`, a place that is not listed as surplus is priced as needed.
  return baseCostOf(member, isSurplus || !Number.isFinite(around) ? around : 0, now).lostWork;
}

function listApplication(app: ApplicationEntry, now: Millis): ListedVictim[] {
  const { members, gangState, heldPlaces } = app;
  if (!usesNodes(app)) return [];
  const own = [...members.values(), ...(heldPlaces?.keys() ?? [])].filter(mayBeReclaimed);
  // A gang runs 5 members and needs 4. Any one could go, but only the youngest is listed as
  // surplus.
  let surplus: ReadonlySet<MemberEntry> | undefined;
  if (gangState?.hasSurplus)
    surplus = gangState.tree
      ? surplusOfTree(gangState.tree)
      : new Set(gangState.listSurplus().flat());
  const live = gangState && totalOf([...members.values()].filter(isLive));
  const whole = live && keyedSum(live.types, live.amounts);
  return own.map((member) => {
    const { shape, size, status, node } = member;
    const around = surplusAround(member);
    // The surplus with which the member is priced. In the gang of 5 that needs 4, `around` is 1 for
    // all five. The youngest keeps that 1, and the other four get 0, which means "needed". A member
    // without a minimum keeps its infinite value.
    const listed = surplus?.has(member) || !Number.isFinite(around) ? around : 0;
    const { penalty, priority, excess, isSurplus, lostWork, order } = baseCostOf(
      member,
      listed,
      now,
    );
    const isWhole = gangState?.disruption === "gang" && around <= 0 && status !== "held";
    let share: number;
    if (status === "held") share = Number.NaN;
    // A driver takes its whole job with it. But the job shrinks as its tasks end, while this entry
    // is kept. So only the driver's own share is stored.
    else if (shape.originator && !isWhole) share = shareOf(size, app.partition.total);
    else share = lostShareOf(member, listed);
    return {
      penalty,
      priority,
      excess,
      isSurplus,
      lostWork,
      order,
      member,
      ordinal: node?.ordinal ?? -1,
      size,
      unitSize: surplus || gangState?.tree ? null : isWhole ? whole : size,
      share,
      since: unsavedSince(member),
      turnEndsAt: turnEndsAt(member),
      isReplaced: false,
    };
  });
}
