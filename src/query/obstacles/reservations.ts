// This file describes what reservations have to do with a pending job. A reservation gives a
// waiting job, its holder, a start time that is planned from the expected ends of running work.
// Later jobs may start first (backfill) only if they do not delay that start. There are three
// questions:
//
// - `describeReservation`: the job is a holder. When does it start, and what does it wait for?
// - `describeReserved`: another job's reservation blocks it. Which run-time limit would let it
//   start?
// - `whyNoReservation`: it has no reservation. Why not?
//
// For example, a gang has reserved two nodes from 14:00, and one of them is already free. At 13:00,
// a job with a limit of two hours is blocked, and learns that it would start if it ended by 14:00.
//
// A demand is the asks (requests for pods) that are placed in one step: the minimum of a gang, or
// one ask. A scope is a queue, user or group with its quota. A service is a job that is declared
// never to end. A window is a time in which a node is closed, and may evict what runs there.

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

/** The most allocations that one list in an answer names. */
const maxNamed = 10;

/**
 * Describes the start time of a holder, and the allocations of other applications that it waits
 * for, the last to end first. The start is firm if it rests on declared run-time limits and on no
 * guess.
 */
export function describeReservation(
  { now }: View,
  entry: ReservationEntry,
): NonNullable<Obstacle["reservation"]> {
  const { row, nodes, startAt } = entry;
  const awaited: MemberEntry[] = [];
  // A stale plan is about to be made again, and a plan without nodes reserves only quota or a slot.
  let isFirm = row.isFirm && !row.isStale && nodes.size > 0;
  // Visit the running members by their expected ends, up to the start.
  for (const { at, member } of entry.app.partition.ends.inOrder(row)) {
    if (at > startAt) break;
    if (entry.waitsFor(member)) awaited.push(member);
    // A window evicts this member before its own limit. It then asks again, and may outrank the
    // holder or preempt on its nodes.
    if (at === member.evictsAt && limitOf(member) !== member.app.submission.runTimeLimitMs)
      isFirm = false;
  }
  // A member that has overrun its limit may end at any time. One that is already stopping is fine.
  const isWithinLimit = (member: MemberEntry): boolean =>
    !isLive(member) || member.placedAt + (limitOf(member) ?? 0) >= now;
  // The running members of the holder's own gang, while that is below its minimum, wait for the
  // holder. They will not end first, so a start that counts on their end is unknown.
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
  // A holder ignores the limits of users whose overruns have postponed it, so no shorter limit
  // would help them. It may also refuse a new driver, whose workers would postpone it again.
  const backfill = distrusts(reservation, demand.app)
    ? {
        isLimitDistrusted: true as const,
        ...(refusesDriver(reservation, demand) && { isDriverRefused: true as const }),
      }
    : optional("backfillUntil", findBackfillEnd(view, demand));
  if (scope !== null)
    return { kind: "kept-for-gang", at: accountName(scope), applicationID, ...backfill };
  // Count only the reserved nodes on which some member of the demand would fit now.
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
  // Each reservation's `backfillUntil` is a candidate, the latest first. With such an end, the
  // demand has to fit only beside the reservations that would still block it.
  return blocking.find(({ backfillUntil }) => {
    const earlier = blocking.filter((other) => blocksLimit(other, demand.app, backfillUntil));
    return backfillUntil > view.now && !isFailure(tryDemand(view, demand, earlier));
  })?.backfillUntil;
}

/**
 * Builds a cache key that is equal for demands which the same reservations may block in the same
 * way. `seniority` identifies a reservation.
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
  // Whether an otherwise empty node holds fewer members of the demand beside this allocation. A
  // small service, such as a DNS server, often runs on a node without being in the way, so it is
  // blamed only if no allocation displaces a member.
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
 * because no start time can be planned while they run. Returns none if that is not the cause.
 */
function listEndless(view: View, demand: Demand, needsNodes: boolean): MemberEntry[] {
  const { app, total } = demand;
  const mayReserve = demand.isGang ? needsNodesAtOnce(demand) : view.profile.choices.backfill;
  // The cause is another if the demand may not reserve, has already preempted, or has not waited
  // long enough (is not starving) to reserve against work without limits.
  if (!mayReserve || app.nominatedCount > 0 || !isStarving(view, demand)) return [];
  const { scopes } = findShortScopes(demand);
  const needsQuota = scopes.length > 0;
  if (!(needsNodes || needsQuota) || isInfeasible(view, demand)) return [];
  // The horizon is the assumptions under which ends are predicted, such as how long to wait for
  // work without a limit.
  const horizon = horizonFor(view, demand);
  // Work on any node can free quota, but only work on the nodes that the demand may use frees
  // those.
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

/** The application IDs and keys of the first `maxNamed` members. */
function namesOf(members: readonly MemberEntry[]): readonly MemberName[] {
  return Object.freeze(
    members
      .slice(0, maxNamed)
      .map(({ shape }) =>
        Object.freeze({ applicationID: shape.applicationID, allocationKey: shape.key }),
      ),
  );
}
