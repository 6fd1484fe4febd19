import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/demand.js";
import type { Account, MemberEntry, NodeEntry } from "../../index/entries.js";
import type { ExpectedEnd } from "../../index/expected-ends.js";
import { isLive } from "../../index/gang-state.js";
import { Head } from "../../index/head.js";
import type { ReservationEntry } from "../../index/reservation-entry.js";
import { findFull } from "../../ledger/accounts.js";
import { type Transaction, tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Horizon } from "../../model/partition/reservation.js";
import { fairShare } from "../../model/resources/share.js";
import type { Placement, PlanOptions } from "../planner/packing.js";
import { mayHold } from "../planner/place-cohort.js";
import { isPlan, planPlacement } from "../planner/plan.js";

/** When a demand will fit, and where. */
export interface Forecast {
  readonly startAt: Millis;
  /** It waits only for allocations with a declared limit. */
  readonly isFirm: boolean;
  readonly placements: readonly Placement[];
  /** How many more members would fit at that time. */
  readonly spare: number;
}

/** Moves a transaction through the expected ends of running work, one instant per step. */
class Timeline {
  position = 0;
  private readonly instants: { at: Millis; members: MemberEntry[]; checkpoint: number }[] = [];
  private readonly ends: Head<ExpectedEnd>;

  constructor(
    private readonly transaction: Transaction,
    private readonly horizon: Horizon,
    private readonly matters: (member: MemberEntry) => boolean = () => true,
  ) {
    this.ends = new Head(transaction.partition.ends.inOrder(horizon));
  }

  get now(): Millis {
    return this.instants[this.position - 1]?.at ?? this.horizon.plannedAt;
  }

  get isFirm(): boolean {
    return this.instants
      .slice(0, this.position)
      .every(({ members }) =>
        members.every(
          (member) => member.app.submission.runTimeLimitMs !== undefined || !isLive(member),
        ),
      );
  }

  /** The nodes on which anything has ended, the latest first: holding these idles the least. */
  get freedNodes(): NodeEntry[] {
    const nodes = new Set<NodeEntry>();
    for (let at = this.position - 1; at >= 0; at--) {
      for (const { node } of this.instants[at]?.members ?? []) if (node !== null) nodes.add(node);
    }
    return [...nodes];
  }

  /** Stops early at the last instant, or before the first one after `until`. */
  moveTo(position: number, until: Millis = Number.POSITIVE_INFINITY): void {
    if (position < this.position) {
      this.transaction.rollback(this.instants[position]?.checkpoint);
      this.position = position;
    }
    while (this.position < position) {
      if (this.position === this.instants.length) this.readInstant();
      const instant = this.instants[this.position];
      if (instant === undefined || instant.at > until) return;
      instant.checkpoint = this.transaction.checkpoint();
      for (const member of instant.members) this.transaction.evict(member);
      this.position += 1;
    }
  }

  /** Moves on by some instants. False if there are no more. */
  advance(steps = 1): boolean {
    const before = this.position;
    this.moveTo(before + steps);
    return this.position > before;
  }

  private readInstant(): void {
    const { ends } = this;
    while (ends.item !== undefined && !this.matters(ends.item.member)) ends.step();
    const at = ends.item?.at;
    if (at === undefined) return;
    const members: MemberEntry[] = [];
    for (; ends.item?.at === at; ends.step()) members.push(ends.item.member);
    this.instants.push({ at, members: members.filter(this.matters), checkpoint: 0 });
  }
}

/** The earliest time at which some quotas have headroom for a demand. Source: B-21. */
export function forecastQuota(
  { app, total }: Demand,
  accounts: readonly Account[],
  horizon: Horizon,
): Forecast | undefined {
  return tentatively(app.partition, (transaction) => {
    const timeline = new Timeline(transaction, horizon, (member) =>
      accounts.some((account) => member.app.accounts.includes(account)),
    );
    while (findFull(accounts, total) !== undefined) if (!timeline.advance()) return undefined;
    const isFirm = timeline.isFirm && timeline.position > 0;
    return { startAt: timeline.now, isFirm, placements: [], spare: 0 };
  });
}

/**
 * The earliest time at which a demand fits its quotas and the nodes. Counting finds the first
 * candidate; where that is not enough, the planner is asked in a galloping search. Source: B-31.
 */
export function forecastNodes(
  view: View,
  demand: Demand,
  horizon: Horizon,
  limitOn: PlanOptions["limitOn"],
): Forecast | undefined {
  const { app, total } = demand;
  return tentatively(app.partition, (transaction) => {
    transaction.reopenClaimedNodes();
    const timeline = new Timeline(transaction, horizon);
    const { everywhere } = transaction.nodes;
    // Without backfill no end is predicted, so the holder keeps the nodes that are closest to free.
    const emptiest = view.profile.choices.backfill ? undefined : sortByUse(everywhere.nodes);
    while (
      findFull(app.accounts, total) !== undefined ||
      !mayHold(transaction, demand, everywhere)
    ) {
      if (!timeline.advance()) return undefined;
    }
    const placements = findEarliest(timeline, () => {
      const plan = planPlacement(view, transaction, demand, {
        limitOn,
        preferred: emptiest ?? timeline.freedNodes,
      });
      return isPlan(plan) ? plan : undefined;
    });
    if (placements === undefined) return undefined;
    const spare = Math.max(
      ...demand.bounds.map(({ size, count }) => transaction.nodes.countSlots(size) - count),
    );
    return {
      startAt: timeline.now,
      isFirm: timeline.isFirm,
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
  return tentatively(entry.app.partition, (transaction) => {
    transaction.reopenClaimedNodes();
    for (const { ask, node } of placements) transaction.allocate(ask, node);
    new Timeline(transaction, entry.row).moveTo(Number.POSITIVE_INFINITY, entry.startAt);
    const others = entry.app.partition.root.reservations.filter((other) => other !== entry);
    const limitOn = outside(others.map(({ nodes }) => nodes));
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
