// This file describes what reservations have to do with a pending job. It answers three questions:
//
// - `describeReservation`: the job is a holder. When does it start, and what does it wait for?
// - `describeReserved`: another job's reservation blocks it. Which run-time limit would let it
//   start?
// - `whyNoReservation`: it has no reservation. Why not?
//
// For example, a gang has reserved two nodes from 14:00, and one of them is already free. At 13:00,
// a job with a limit of two hours is blocked, and learns that it would start if it ended by 14:00.

import { optional } from "../../core/base/optional.js";
import { ascending } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import { isFailure } from "../../core/flow/cycle/failure.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { eligibleNodes, isInfeasible } from "../../core/flow/planner/feasibility.js";
import { refusesDriver } from "../../core/flow/reservation/awaited-drivers.js";
import {
  blockingAnyVariant,
  blockingReservations,
  type Reserved,
} from "../../core/flow/reservation/backfill.js";
import { forecastNodes, forecastQuota } from "../../core/flow/reservation/forecast.js";
import { findSuspension } from "../../core/flow/reservation/postponement.js";
import {
  blocksLimit,
  distrusts,
  horizonFor,
  isStarving,
} from "../../core/flow/reservation/run-time.js";
import type { Demand } from "../../core/index/asks/demand.js";
import { needsNodesAtOnce } from "../../core/index/asks/eligibility.js";
import { isLive } from "../../core/index/asks/member-status.js";
import type { MemberEntry } from "../../core/index/entries.js";
import { fitsOn } from "../../core/index/nodes/capacity.js";
import { slotsIn } from "../../core/index/nodes/node-pool.js";
import { accountName } from "../../core/index/queues/usage.js";
import { expectedEndOf, limitOf } from "../../core/index/reservations/expected-ends.js";
import type { ReservationEntry } from "../../core/index/reservations/reservation-entry.js";
import { findShortScopes } from "../../core/ledger/shortages.js";
import type { View } from "../../core/ledger/view.js";
import type { MemberName } from "../../core/model/application/claim.js";
import { isPause } from "../../core/model/application/postponement.js";
import { isService } from "../../core/model/application/service.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { amountIn } from "../../core/model/resources/amounts.js";
import type { Explanation } from "../explain/explanation.js";

const maxNamed = 10;

/**
 * Describes the start time of a holder, and the allocations of other applications that it waits
 * for, the last to end first.
 */
export function describeReservation(
  { now }: View,
  entry: ReservationEntry,
): NonNullable<Obstacle["reservation"]> {
  const { row, nodes, startAt } = entry;
  const awaited: MemberEntry[] = [];
  // The stored plan is not firm if it is stale, and so about to be made again, or if it has no
  // nodes, and so reserves only quota or an application slot.
  let isFirm = row.isFirm && !row.isStale && nodes.size > 0;
  for (const { at, member } of entry.app.partition.ends.inOrder(row)) {
    if (at > startAt) break;
    if (entry.waitsFor(member)) awaited.push(member);
    // A member that a window evicts before its work is done asks again, and may outrank the holder
    // or preempt on its nodes.
    if (at === member.evictsAt && limitOf(member) !== member.app.submission.runTimeLimitMs)
      isFirm = false;
  }
  // The end of a member that has overrun its limit is unknown, unless it is already stopping.
  const isWithinLimit = (member: MemberEntry): boolean =>
    !isLive(member) || member.placedAt + (limitOf(member) ?? 0) >= now;
  // Suppose that a gang has lost a member, and the holder is its replacement. The running members
  // of that gang (peers) wait for the holder, and will not end first. So a start that counts on
  // their end is unknown, like one whose time has already come.
  const isPeer = (member: MemberEntry): boolean =>
    member.app === entry.app && isLive(member) && member.app.gangState?.isBelowMinimum === true;
  const isKnown = startAt > now && !awaited.some(isPeer);
  return Object.freeze({
    startAt: isKnown ? startAt : null,
    isFirm: isKnown && isFirm && awaited.every(isWithinLimit),
    waitsFor: namesOf(awaited.filter(({ app }) => app !== entry.app).reverse()),
  });
}

/**
 * Gives the pending reason of a demand that only a reservation blocks: `kept-for-gang` if the
 * holder needs the quota of `scope`, and `kept-for-others` if it needs the nodes.
 */
export function describeReserved(
  view: View,
  demand: Demand,
  { reservation, scope }: Reserved,
): Obstacle {
  const { applicationID } = reservation.row;
  const backfill = distrusts(reservation, demand.app)
    ? {
        isLimitDistrusted: true as const,
        ...(refusesDriver(reservation, demand) && { isDriverRefused: true as const }),
      }
    : optional("backfillUntil", findBackfillEnd(view, demand));
  if (scope !== null)
    return { kind: "kept-for-gang", at: accountName(scope), applicationID, ...backfill };
  const usable = [...reservation.nodes.keys()].filter((node) =>
    demand.bounds.some(({ size }) => fitsOn(node, size)),
  );
  return { kind: "kept-for-others", nodes: usable.length, applicationID, ...backfill };
}

/**
 * Finds the latest time by which a demand would have to end in order to start now. Returns
 * undefined if no run-time limit would help.
 */
function findBackfillEnd(view: View, demand: Demand): Millis | undefined {
  if (!view.profile.choices.backfill || isService(demand.app.submission)) return undefined;
  const blocking = blockingReservations(view, demand);
  // A reservation lets a job pass that ends by its `backfillUntil`. Each such time is a candidate,
  // the latest first. With reservations at 15:00 and 14:00, a demand that ends by 15:00 passes the
  // first, but still has to fit beside the second, which is then in `earlier`.
  return blocking.find(({ backfillUntil }) => {
    const earlier = blocking.filter((other) => blocksLimit(other, demand.app, backfillUntil));
    return backfillUntil > view.now && !isFailure(tryDemand(view, demand, earlier));
  })?.backfillUntil;
}

/**
 * Builds a cache key that is equal for demands which the same reservations may block in the same
 * way.
 */
export function reservationsKey(view: View, demand: Demand): string {
  return blockingAnyVariant(view, demand)
    .map(
      (entry) =>
        `${entry.seniority} ${distrusts(entry, demand.app)} ${refusesDriver(entry, demand)} ${isService(demand.app.submission)}`,
    )
    .join();
}

/**
 * Finds why a blocked demand has no reservation, and returns the fields of an explanation that say
 * so. Either its reservations are suspended or paused for a time, or work without an expected end
 * is in its way. The result is empty if the job has a reservation, or neither applies.
 *
 * @param needsNodes  whether the demand lacks capacity in the cluster
 */
export function whyNoReservation(
  view: View,
  demand: Demand,
  needsNodes: boolean,
): Partial<Explanation> {
  if (demand.app.reservation !== null) return {};
  const suspension = findSuspension(view, demand);
  const endless = listEndless(view, demand, needsNodes).sort(ascending(({ order }) => order));
  // A small service, such as a DNS server, often runs on a node without being in the way. So if
  // some allocations displace a member, only those are blamed. An allocation does so if its node,
  // otherwise empty, holds fewer members of one of the demand's sizes with it than without it.
  const displacesMember = ({ node, size }: MemberEntry): boolean =>
    demand.bounds.some((bound) => {
      const total = (type: number): number => node?.total[type] ?? 0;
      return (
        slotsIn((type) => total(type) - amountIn(size, type), bound.size) <
        slotsIn(total, bound.size)
      );
    });
  const services = (
    endless.some(displacesMember) ? endless.filter(displacesMember) : endless
  ).filter(({ app }) => isService(app.submission));
  return {
    ...(endless.length > 0 && { longRunning: namesOf(endless) }),
    ...(services.length > 0 && { services: namesOf(services) }),
    ...(suspension &&
      optional(isPause(suspension) ? "pausedUntil" : "suspendedUntil", suspension.until)),
  };
}

/**
 * Lists the allocations without an expected end that keep a demand from getting a reservation,
 * because no start time can be planned while they run.
 */
function listEndless(view: View, demand: Demand, needsNodes: boolean): MemberEntry[] {
  const { app, total } = demand;
  // The cause is another if the demand could not reserve anyway.
  const mayReserve = demand.isGang ? needsNodesAtOnce(demand) : view.profile.choices.backfill;
  // A job that has already preempted does not reserve, nor, against work without limits, one that
  // has not waited long.
  if (!mayReserve || app.nominatedCount > 0 || !isStarving(view, demand)) return [];
  const { scopes } = findShortScopes(demand);
  const needsQuota = scopes.length > 0;
  if (!(needsNodes || needsQuota) || isInfeasible(view, demand)) return [];
  const horizon = horizonFor(view, demand);
  const nodes = needsQuota ? app.partition.nodes.values() : eligibleNodes(view, demand);
  const endless = [...nodes].flatMap(({ members }) =>
    [...members].filter(
      (member) =>
        member.status === "allocated" &&
        member.app !== app &&
        (!needsQuota || scopes.some((scope) => member.app.scopes.includes(scope))) &&
        !Number.isFinite(expectedEndOf(member, horizon)) &&
        member.size.types.some((type) => total.types.includes(type)),
    ),
  );
  if (endless.length === 0) return [];
  // If a start can be planned despite these allocations, they are not to blame.
  const start = needsQuota
    ? forecastQuota(demand, scopes, horizon)
    : forecastNodes(view, demand, horizon);
  return start === undefined ? endless : [];
}

function namesOf(members: readonly MemberEntry[]): readonly MemberName[] {
  return Object.freeze(
    members
      .slice(0, maxNamed)
      .map(({ shape }) =>
        Object.freeze({ applicationID: shape.applicationID, allocationKey: shape.key }),
      ),
  );
}
