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

/** The start time of a holder and the allocations that it waits for. Source: B-24, B-31. */
export function describeReservation(
  { now }: View,
  entry: ReservationEntry,
): NonNullable<Obstacle["reservation"]> {
  const { row, nodes, startAt } = entry;
  const awaited: MemberEntry[] = [];
  let isFirm = row.isFirm && !row.isStale && nodes.size > 0;
  for (const { at, member } of entry.app.partition.ends.inOrder(row)) {
    if (at > startAt) break;
    if (entry.waitsFor(member)) awaited.push(member);
    // A window's victim asks again, and may then outrank the holder or preempt on its nodes.
    if (at === member.evictsAt && limitOf(member) !== member.app.submission.runTimeLimitMs)
      isFirm = false;
  }
  const isWithinLimit = (member: MemberEntry): boolean =>
    !isLive(member) || member.placedAt + (limitOf(member) ?? 0) >= now;
  // The members of a gang below its minimum wait for the holder, not the other way round.
  const isPeer = (member: MemberEntry): boolean =>
    member.app === entry.app && isLive(member) && member.app.gangState?.isBelowMinimum === true;
  const isKnown = startAt > now && !awaited.some(isPeer);
  return Object.freeze({
    startAt: isKnown ? startAt : null,
    isFirm: isKnown && isFirm && awaited.every(isWithinLimit),
    waitsFor: namesOf(awaited.filter(({ app }) => app !== entry.app).reverse()),
  });
}

/** The pending reason of a demand that only a reservation blocks. */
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

/** The latest end with which a demand could start now. Source: B-31. */
function findBackfillEnd(view: View, demand: Demand): Millis | undefined {
  if (!view.profile.choices.backfill || isService(demand.app.submission)) return undefined;
  const blocking = blockingReservations(view, demand);
  return blocking.find(({ backfillUntil }) => {
    const earlier = blocking.filter((other) => blocksLimit(other, demand.app, backfillUntil));
    return backfillUntil > view.now && !isFailure(tryDemand(view, demand, earlier));
  })?.backfillUntil;
}

/** Equal for demands that the same reservations may block. */
export function reservationsKey(view: View, demand: Demand): string {
  return blockingAnyVariant(view, demand)
    .map(
      (entry) =>
        `${entry.seniority} ${distrusts(entry, demand.app)} ${refusesDriver(entry, demand)} ${isService(demand.app.submission)}`,
    )
    .join();
}

/** Why a blocked demand has no reservation, if that is due to a suspension or to endless work. */
export function whyNoReservation(
  view: View,
  demand: Demand,
  needsNodes: boolean,
): Partial<Explanation> {
  if (demand.app.reservation !== null) return {};
  const suspension = findSuspension(view, demand);
  const endless = listEndless(view, demand, needsNodes).sort(ascending(({ order }) => order));
  // A small service, such as a DNS server, often runs on a node without being in the way.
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

/** The allocations that deny a starving demand a reservation of quota or nodes. Source: B-24. */
function listEndless(view: View, demand: Demand, needsNodes: boolean): MemberEntry[] {
  const { app, total } = demand;
  const mayReserve = demand.isGang ? needsNodesAtOnce(demand) : view.profile.choices.backfill;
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
