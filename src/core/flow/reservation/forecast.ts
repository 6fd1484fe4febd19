import { must } from "../../base/fail.js";
import { descending } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import type { Domain, NodeEntry, QuotaScope } from "../../index/entries.js";
import { holdsWhenEmpty } from "../../index/nodes/node-pool.js";
import type { ReservationEntry } from "../../index/reservations/reservation-entry.js";
import { findFull } from "../../ledger/shortages.js";
import { tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Horizon } from "../../model/partition/reservation.js";
import { fairShare } from "../../model/resources/share.js";
import { assignDevicesIn } from "../member/assign-devices.js";
import { withAssumedMembers } from "../planner/assumed-members.js";
import { allowedDomains, cohortOf } from "../planner/cohort.js";
import { eligibleNodes } from "../planner/feasibility.js";
import type { Placement, PlanOptions } from "../planner/packing.js";
import { mayHold } from "../planner/place-cohort.js";
import { isPlan, planPlacement } from "../planner/plan.js";
import { Timeline } from "./timeline.js";
import { maxGuessedDomains } from "./tuning.js";

/** When a demand will fit, and where. */
export interface Forecast {
  readonly startAt: Millis;
  /** It waits only for allocations with a declared limit. */
  readonly isFirm: boolean;
  /** `startAt` is only the timeout of work with neither a limit nor a prediction. */
  readonly isGuess?: boolean;
  readonly placements: readonly Placement[];
  /** How many more members would fit at that time. */
  readonly spare: number;
}

/** The earliest time at which some quotas have headroom for a demand. Source: B-21. */
export function forecastQuota(
  { app, total }: Demand,
  scopes: readonly QuotaScope[],
  horizon: Horizon,
): Forecast | undefined {
  return tentatively(app.partition, (transaction) => {
    const timeline = new Timeline(transaction, horizon, (member) =>
      scopes.some((scope) => member.app.scopes.includes(scope)),
    );
    while (findFull(scopes, total) !== undefined) if (!timeline.advance()) return undefined;
    const isFirm = timeline.isFirm && timeline.position > 0;
    return { startAt: timeline.now, isFirm, placements: [], spare: 0 };
  });
}

/**
 * The earliest time at which a demand fits its quotas and the nodes. Where that is a mere guess, a
 * gang that needs one domain waits for the emptiest instead. Source: B-31, B-42.
 */
export function forecastNodes(
  view: View,
  demand: Demand,
  horizon: Horizon,
  limitOn: PlanOptions["limitOn"],
): Forecast | undefined {
  const earliest = forecastEarliest(view, demand, horizon, limitOn);
  if (!earliest?.isGuess || !demand.app.gangState?.topologyKey) return earliest;
  for (const { nodes } of emptiestDomains(demand).slice(0, maxGuessedDomains)) {
    const inside = new Set(nodes);
    const confined = forecastEarliest(view, demand, horizon, (node, size) =>
      inside.has(node) ? (limitOn?.(node, size) ?? Number.POSITIVE_INFINITY) : 0,
    );
    if (confined !== undefined) return { ...confined, spare: 0 };
  }
  return earliest;
}

/** The required domains that are large enough for a demand; none if it needs no single one. */
function emptiestDomains(demand: Demand): Domain[] {
  const { partition } = demand.app;
  const { nodeIndex } = partition;
  const whole = cohortOf(demand);
  const cohort = whole.required === undefined && whole.parts.length === 1 ? whole.parts[0] : whole;
  if (cohort?.required === undefined) return [];
  const { size } = must(cohort.bounds[0], "a cohort has a bound");
  return allowedDomains(partition, cohort, nodeIndex.everywhere)
    .filter(({ nodes }) => cohort.bounds.every((bound) => holdsWhenEmpty(nodes, bound)))
    .sort(descending((domain) => nodeIndex.countSlots(size, domain)));
}

/**
 * Counting finds the first candidate time; from there the planner is asked in a galloping search.
 */
function forecastEarliest(
  view: View,
  demand: Demand,
  horizon: Horizon,
  limitOn: PlanOptions["limitOn"],
): Forecast | undefined {
  const { app, total } = demand;
  return tentatively(app.partition, (transaction) => {
    transaction.reopenClaimedNodes();
    transaction.liftHeldPlaces(demand);
    const timeline = new Timeline(transaction, horizon);
    const { everywhere } = transaction.nodes;
    // Without backfill no end is predicted, so the holder keeps the nodes that are closest to free.
    const emptiest = view.profile.choices.backfill ? undefined : sortByUse(everywhere.nodes);
    while (findFull(app.scopes, total) !== undefined || !mayHold(transaction, demand, everywhere)) {
      if (!timeline.advance()) return undefined;
    }
    const whole = withAssumedMembers(demand) ?? demand;
    const placements = findEarliest(timeline, () => {
      const plan = planPlacement(view, transaction, whole, {
        limitOn,
        preferred: emptiest ?? timeline.freedNodes,
      });
      return isPlan(plan) ? plan : undefined;
    });
    if (placements === undefined) return undefined;
    const spare = Math.max(
      ...whole.bounds.map(({ size, count }) => transaction.nodes.countSlots(size) - count),
    );
    return {
      startAt: timeline.now,
      isFirm: timeline.isFirm,
      isGuess: timeline.isGuess,
      placements,
      spare: emptiest ? 0 : spare,
    };
  });
}

function sortByUse(nodes: readonly NodeEntry[]): NodeEntry[] {
  return nodes
    .map((node) => ({ node, use: fairShare(node.allocated, null, node.total) }))
    .sort((a, b) => a.use - b.use)
    .map(({ node }) => node);
}

/** Leaves the timeline at the first position at which `attempt` succeeds. */
function findEarliest<Result>(
  timeline: Timeline,
  attempt: () => Result | undefined,
): Result | undefined {
  let failed = timeline.position - 1;
  let result = attempt();
  for (let stride = 1; result === undefined; stride *= 2) {
    failed = timeline.position;
    if (!timeline.advance(stride)) return undefined;
    result = attempt();
  }
  let found = timeline.position;
  while (found - failed > 1) {
    timeline.moveTo((found + failed) >>> 1);
    const earlier = attempt();
    if (earlier === undefined) failed = timeline.position;
    else [result, found] = [earlier, timeline.position];
  }
  timeline.moveTo(found);
  return result;
}

/**
 * Whether a holder would find other nodes at its start time, after some placements. Source: B-22.
 */
export function canRelocate(
  view: View,
  entry: ReservationEntry,
  placements: readonly Placement[],
): boolean {
  const others = entry.app.partition.root.reservations.filter((other) => other !== entry);
  // Other holders may move first, so it counts on no new node that they could use.
  const contested = others.flatMap(({ nodes, demand }) => [nodes, eligibleNodes(view, demand)]);
  return tentatively(entry.app.partition, (transaction) => {
    transaction.reopenClaimedNodes();
    for (const { ask, node } of placements) transaction.allocate(ask, node);
    for (const { ask, node } of placements) assignDevicesIn(view, transaction, ask, node);
    new Timeline(transaction, entry.row).moveTo(Number.POSITIVE_INFINITY, entry.startAt);
    const limitOn = outside(
      contested.map((nodes) => ({
        has: (node: NodeEntry) => nodes.has(node) && !entry.nodes.has(node),
      })),
    );
    return isPlan(planPlacement(view, transaction, entry.demand, { limitOn }));
  });
}

/** A planner limit that rules out some sets of nodes. */
export function outside(
  excluded: readonly { has(node: NodeEntry): boolean }[],
): PlanOptions["limitOn"] {
  if (excluded.length === 0) return undefined;
  return (node) => (excluded.some((nodes) => nodes.has(node)) ? 0 : Number.POSITIVE_INFINITY);
}
