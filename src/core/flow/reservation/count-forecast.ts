import { compare } from "../../base/order.js";
import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import type { Domain, MemberEntry, NodeEntry } from "../../index/entries.js";
import { atOnce, plannedEndOf } from "../../index/reservations/free-capacity-forecast.js";
import {
  type NodeTest,
  type Opening,
  type SlotForecast,
  slotForecastOf,
} from "../../index/reservations/slot-forecast.js";
import { findFull } from "../../ledger/shortages.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Horizon } from "../../model/partition/reservation.js";
import { fairShare } from "../../model/resources/share.js";
import { nodeFilterOf } from "../member/node-filter.js";
import { allowedDomains, innermostCohort } from "../planner/cohort.js";
import type { Placement, PlanOptions } from "../planner/packing.js";
import { isPlan, isUniform, planPlacement } from "../planner/plan.js";
import type { Forecast } from "./forecast.js";
import { endsOfExpected, hasFirmEnd } from "./timeline.js";

/** When and where a demand fits, and how many of its members would. */
interface Start {
  readonly at: Millis;
  readonly domain: Domain;
  readonly slots: number;
}

/** The forecast of a demand whose members are interchangeable, so that counting slots is exact. */
export class CountForecast {
  private constructor(
    private readonly view: View,
    private readonly demand: Demand,
    private readonly horizon: Horizon,
    private readonly domains: readonly Domain[],
    private readonly allowed: NodeTest | undefined,
  ) {}

  /** Undefined if sizes, segments, quotas or the host's filters make counting insufficient. */
  static of(
    view: View,
    demand: Demand,
    horizon: Horizon,
    allowed: NodeTest | undefined,
  ): CountForecast | undefined {
    const { app, total, remainder } = demand;
    if (remainder !== undefined || findFull(app.scopes, total)?.scope.isCluster === false)
      return undefined;
    const cohort = isUniform(view, demand) ? innermostCohort(demand) : undefined;
    if (cohort === undefined || cohort.parts.length > 0) return undefined;
    const domains = allowedDomains(app.partition, cohort, app.partition.nodeIndex.everywhere);
    return new CountForecast(view, demand, horizon, domains, allowed);
  }

  /** Whether the demand fits at a time. */
  fitsAt(time: Millis): boolean {
    const { slots, demand, allows } = this;
    return this.domains.some((domain) => slots.slotsAt(time, domain, allows) >= demand.asks.length);
  }

  /**
   * The earliest start and its nodes. Of several domains it takes the tightest.
   *
   * @param only  the one domain to use
   */
  findEarliest(transaction: Transaction, only?: Domain): Forecast | undefined {
    const { slots, demand, horizon, allows, view } = this;
    const { length: count } = demand.asks;
    const domains = only === undefined ? this.domains : [only];
    // A renewal usually keeps or improves its start time, and that bound spares most nodes a visit.
    const reservation = view.shortcuts.renewalBound ? demand.app.reservation : null;
    const best =
      (reservation && this.findBest(domains, reservation.startAt)) ??
      this.findBest(domains, Number.POSITIVE_INFINITY);
    if (best === undefined) return undefined;
    const { at, domain } = best;
    const spare = view.profile.choices.backfill ? slots.slotsAt(at, slots.everywhere) - count : 0;
    const placements = this.place(transaction, slots.openAt(at, domain, allows), at);
    if (placements === undefined) return undefined;
    const { partition } = demand.app;
    const waitsForGuess = endsOfExpected(partition, horizon).some(
      (end) => end.at <= at && !hasFirmEnd(end.member),
    );
    return {
      startAt: Math.max(at, horizon.plannedAt),
      isFirm: !waitsForGuess && partition.ends.isFirmUntil(horizon, at),
      placements,
      spare,
    };
  }

  private findBest(domains: readonly Domain[], latest: Millis): Start | undefined {
    const { slots, allows } = this;
    const { length: count } = this.demand.asks;
    let best: Start | undefined;
    for (const domain of domains) {
      const at = slots.timeFor(count, domain, allows, (best?.at ?? latest) + 1);
      if (at === Number.POSITIVE_INFINITY) continue;
      const fitting = domains.length > 1 ? slots.slotsAt(at, domain, allows) : count;
      if (best === undefined || at < best.at || fitting < best.slots)
        best = { at, domain, slots: fitting };
      if (at === atOnce) break;
    }
    return best;
  }

  private get allows(): NodeTest {
    const { refuse } = nodeFilterOf(this.view, this.demand.first);
    return (node) => this.allowed?.(node) !== false && refuse(node) === undefined;
  }

  private get slots(): SlotForecast {
    const { app, first } = this.demand;
    return slotForecastOf(app.partition, first.size, this.horizon);
  }

  private place(
    transaction: Transaction,
    open: Iterable<Opening>,
    time: Millis,
  ): readonly Placement[] | undefined {
    const { view, demand, horizon } = this;
    const { asks, app } = demand;
    const hasTopology = Boolean(app.gangState?.topologyKey);
    if (!hasTopology && !view.profile.choices.backfill) return fill(asks, emptiestFirst([...open]));
    if (!hasTopology && time !== atOnce) return fill(asks, latestFirst(open, time, asks.length));
    const nodes = time === atOnce ? [] : [...open];
    if (nodes.reduce((sum, { slots }) => sum + slots, 0) === asks.length) return fill(asks, nodes);
    // There is a choice, and the planner knows the preferences.
    const checkpoint = transaction.checkpoint();
    for (const { node } of nodes) {
      for (const member of [...node.members])
        if (plannedEndOf(member, horizon) <= time) transaction.deallocate(member, node);
    }
    const plan = planPlacement(view, transaction, demand, { limitOn: limitTo(this.allowed) });
    transaction.rollback(checkpoint);
    return isPlan(plan) ? plan : undefined;
  }
}

/** A planner limit that rules out the nodes which fail a test. */
export function limitTo(allowed: NodeTest | undefined): PlanOptions["limitOn"] {
  return allowed && ((node) => (allowed(node) ? Number.POSITIVE_INFINITY : 0));
}

/** Holding the nodes that become free last idles the least. */
function latestFirst(open: Iterable<Opening>, time: Millis, count: number): Opening[] {
  const [last, earlier]: [Opening[], Opening[]] = [[], []];
  let missing = count;
  for (const opening of open) {
    if (opening.at < time) earlier.push(opening);
    else {
      last.push(opening);
      missing -= opening.slots;
      if (missing <= 0) return last;
    }
  }
  return [...last, ...earlier.sort((a, b) => compare(b.at, a.at))];
}

/** Without backfill no end is predicted, so the holder keeps the nodes that are closest to free. */
export function emptiestFirst<Item extends { readonly node: NodeEntry }>(
  items: readonly Item[],
): Item[] {
  return items
    .map((item) => ({ item, use: fairShare(item.node.allocated, null, item.node.total) }))
    .sort((a, b) => a.use - b.use)
    .map(({ item }) => item);
}

function fill(asks: readonly MemberEntry[], open: readonly Opening[]): Placement[] {
  const placements: Placement[] = [];
  for (const { node, slots } of open) {
    for (let taken = 0; taken < slots; taken++) {
      const ask = asks[placements.length];
      if (ask === undefined) return placements;
      placements.push({ ask, node });
    }
  }
  return placements;
}
