// A search for victims reads the running work of a leaf queue (one without children) from the
// cheapest to the most expensive. Building that list for every search would be too slow, so this
// file keeps it between searches. A change only marks its application, and `victimsIn` later
// replaces the entries of the marked applications.
//
// The list is sorted by penalties, priority, surplus and then lost work. Lost work is a member's
// `share` of the cluster times its run time `since` its start or last checkpoint. For example, a
// task of 8 GPUs that is 10 minutes old is cheaper than one of 1 GPU that is 2 hours old, but an
// hour later it is not. The list is therefore priced and sorted again whenever the time has
// changed.
//
// A surplus member is one above its gang's minimum. A penalty is a reason to spare a member, such
// as being its job's driver. A unit is what is evicted together: one member, or a whole gang. A
// held place is capacity kept for a member that is expected. It can be a victim too.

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

/** If a list begins with more members than this that have ended, they are cut off. */
const maxEndedVictims = 32;

/**
 * Brings a leaf's list of victims up to date and returns it, roughly the cheapest first. Members
 * that have ended at this very instant may still be in it.
 *
 * Between two calls, the rest of the scheduler leaves three kinds of marks on the list:
 * - `changed` has every application whose entries are out of date. This alone forces no update.
 * - `changedGangs` has those of them whose gang has changed, for example by losing a member.
 * - `at` is the time for which the list is sorted. A change that may add or reorder victims sets it
 *   to null, which forces an update.
 */
export function victimsIn(partition: PartitionEntry, leaf: QueueEntry, now: Millis): VictimList {
  const { everywhere } = partition.nodeIndex;
  // 1. `everywhere` holds all nodes, and the entries refer to a node by its index there. If it has
  // been replaced, the list is built anew.
  if (leaf.victims?.everywhere !== everywhere)
    leaf.victims = new VictimList(everywhere, [...leaf.applications].filter(usesNodes));
  const list = leaf.victims;
  if (list.changedGangs.size > 0) {
    // 2. A gang that has lost one member may have no surplus left, so its other members cost more.
    // Force an update then. A gang that was evicted whole needs none: it has no member left that
    // could be evicted (`mayBeReclaimed`), and so nothing to reorder.
    for (const { members } of list.changedGangs)
      if ([...members.values()].some(mayBeReclaimed)) list.at = null;
    list.changedGangs.clear();
  }
  // Update if the time has moved on, or if null forces it. This also empties `changed`.
  if (list.at !== now) update(list, now);
  // Without marked applications the list is exact. With some, it may contain ended members.
  if (list.changed.size === 0) return list;
  // 3. Suppose that 100 searches run at one instant, and each evicts the cheapest member. The end
  // of a member forces no update, so every search would pass all earlier victims. Cut those off.
  const first = list.victims.findIndex(({ member }) => mayBeReclaimed(member));
  if (first > maxEndedVictims) {
    // Also drop `behindFence`, a cached copy of the list in another order.
    list.victims = list.victims.slice(first);
    list.behindFence = null;
  }
  return list;
}

/**
 * The victims of a list as seen from outside a priority fence, which is a queue that hides its
 * jobs' priorities. The result is cached in `behindFence`, where null means "not sorted yet".
 */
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
  // Collect the distinct sizes of the units, by which a search can rule out the whole leaf.
  if (changed.size > 0)
    list.unitSizes = [...new Map(victims.map(({ unitSize: size }) => [size?.key, size])).values()];
  list.at = now;
  list.behindFence = null;
  changed.clear();
}

/**
 * The work that a listed victim would lose now.
 */
function lostWorkOf({ member, share, since, isSurplus }: ListedVictim, now: Millis): number {
  // A running member has a real `share`. NaN stands for a held place.
  if (!Number.isNaN(share)) return share * countedRunMs(since, now);
  // `around` is how many members its task group has above the minimum; infinite without a minimum.
  const around = surplusAround(member);
  // A held place runs nothing, so it is free unless its gang needs it. Pass the real `around` for a
  // place that is listed as surplus or has no minimum. Otherwise pass 0, which means "needed".
  return baseCostOf(member, isSurplus || !Number.isFinite(around) ? around : 0, now).lostWork;
}

/** The entries of an application's evictable allocations and held places. */
function listApplication(app: ApplicationEntry, now: Millis): ListedVictim[] {
  const { members, gangState, heldPlaces } = app;
  if (!usesNodes(app)) return [];
  const own = [...members.values(), ...(heldPlaces?.keys() ?? [])].filter(mayBeReclaimed);
  // A gang runs 5 members and needs 4. Any one could go, but only the youngest is listed as
  // surplus. Undefined: there is no surplus. A `tree` is a gang whose task groups are nested.
  let surplus: ReadonlySet<MemberEntry> | undefined;
  if (gangState?.hasSurplus)
    surplus = gangState.tree
      ? surplusOfTree(gangState.tree)
      : new Set(gangState.listSurplus().flat());
  // `whole` is the size of the unit if the gang can only be evicted as a whole.
  const live = gangState && totalOf([...members.values()].filter(isLive));
  const whole = live && keyedSum(live.types, live.amounts);
  return own.map((member) => {
    const { shape, size, status, node } = member;
    // `around` is how many members its task group has above the minimum; infinite without one.
    const around = surplusAround(member);
    // The surplus with which the member is priced. In the gang of 5 that needs 4, `around` is 1 for
    // all five. The youngest keeps that 1, and the other four get 0, which means "needed". A member
    // without a minimum keeps its infinite value.
    const listed = surplus?.has(member) || !Number.isFinite(around) ? around : 0;
    // These fields are the sort key. `excess`, how far the queue is above its guarantee, is always
    // 0 here, and each search computes its own. `order` is the order of allocation, and breaks
    // ties.
    const { penalty, priority, excess, isSurplus, lostWork, order } = baseCostOf(
      member,
      listed,
      now,
    );
    // With `disruption: "gang"`, the loss of a member that the minimum needs ends the whole gang.
    const isWhole = gangState?.disruption === "gang" && around <= 0 && status !== "held";
    // `share` is the part of the cluster whose work is lost with this member.
    let share: number;
    // A held place runs nothing. NaN tells `lostWorkOf` to price it separately.
    if (status === "held") share = Number.NaN;
    // A driver (`originator`) takes its whole job with it. But the job shrinks as its tasks end,
    // while this entry is kept. So only the driver's own share is stored.
    else if (shape.originator && !isWhole) share = shareOf(size, app.partition.total);
    // Any other member loses its own share, or that of its gang if the gang cannot run without it.
    else share = lostShareOf(member, listed);
    return {
      penalty,
      priority,
      excess,
      isSurplus,
      lostWork,
      order,
      member,
      // The index of its node; -1 for a held place that has no node.
      ordinal: node?.ordinal ?? -1,
      size,
      // The size of what is evicted with this member:
      // - Null (unknown) if the gang has surplus or nested groups. The other victims then decide.
      // - Else the whole gang, if it ends with this member.
      // - Else the member alone.
      unitSize: surplus || gangState?.tree ? null : isWhole ? whole : size,
      share,
      since: unsavedSince(member),
      // When the member has run for as long as it had waited. Until then, it may be protected from
      // evictions for a fair share.
      turnEndsAt: turnEndsAt(member),
      isReplaced: false,
    };
  });
}
