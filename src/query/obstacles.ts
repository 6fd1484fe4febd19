import { ascending, inOrder } from "../core/base/order.js";
import type { HostCallbacks } from "../core/contract/host.js";
import { GateIterator } from "../core/flow/cycle/gate/gate-iterator.js";
import { findVictims } from "../core/flow/cycle/try-preemption.js";
import { summarizeCause } from "../core/flow/preemption/eviction.js";
import { findPreemptingDemand } from "../core/flow/preemption/preempting-demand.js";
import { searchKeyOf } from "../core/flow/preemption/units/retries.js";
import { mayPreemptOthers } from "../core/index/asks/demand.js";
import { findGangDemandFor, isConfined } from "../core/index/asks/eligibility.js";
import type { GroupNode } from "../core/index/asks/tree/group-node.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../core/index/entries.js";
import type { PreemptorSet } from "../core/index/preemption/preemption-queue.js";
import { usesGangPreemption } from "../core/index/preemption/preemptor-rules.js";
import { budgetRefilledAt } from "../core/ledger/entitlement/lost-work-budget.js";
import type { View } from "../core/ledger/view.js";
import type { NoEviction, Obstacle } from "../core/model/obstacle.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";
import { findCommon, isGated, ObstacleFinder } from "./obstacles/find-obstacle.js";

/** A pending ask and its pending reason. */
export interface WaitingAsk {
  readonly partitionName: string;
  readonly applicationID: string;
  readonly allocationKey: string;
  /** The reason why the ask is pending. */
  readonly obstacle: Obstacle;
  /** Why preemption found no victims; absent unless a search has failed. */
  readonly noVictims?: NoEviction;
}

/**
 * The pending reason of every ask, ordered by partition, application and key. Asks that `advance`
 * could schedule now are omitted.
 *
 * @param host  the same callbacks as for `advance`
 */
export function obstacles(state: SchedulerState, host: HostCallbacks = {}): readonly WaitingAsk[] {
  return lookInto(state, host, (view) => {
    const found = view.partitions.flatMap((partition) => {
      const leaves = [...partition.queues.values()].filter(({ applications }) => applications.size);
      return leaves.flatMap((leaf) => obstaclesIn(view, partition, leaf));
    });
    return Object.freeze(found.sort(byName));
  });
}

const byName = inOrder<WaitingAsk>(
  ascending((ask) => ask.partitionName),
  ascending((ask) => ask.applicationID),
  ascending((ask) => ask.allocationKey),
);

/**
 * Lists the pending reasons in one leaf. With `explainsVictims: false`, it leaves out `noVictims`,
 * which costs a search for victims.
 */
export function obstaclesIn(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  { explainsVictims = true } = {},
): WaitingAsk[] {
  const askSets = [...leaf.applications].flatMap((app) => [...app.askSets.values()]);
  const common = findCommon(partition, leaf);
  const atGate =
    common === undefined
      ? new GateIterator(view, leaf).findFailures(askSets.filter(isGated))
      : new Map();
  const finder = new ObstacleFinder(view);
  const known = new Map<Searcher, NoEviction | undefined>();
  return askSets.flatMap((askSet) =>
    [...askSet.asks].flatMap((ask) => {
      const obstacle = common ?? finder.find(askSet, ask, atGate.get(askSet.app));
      if (obstacle === undefined) return [];
      return nameOf(ask, obstacle, explainsVictims ? whyNoVictims(view, ask, known) : undefined);
    }),
  );
}

/** Asks that find the same victims. */
type Searcher = PreemptorSet<MemberEntry> | GroupNode | string;

/** Repeats the failed victim search, once per set of equivalent preemptors. */
function whyNoVictims(
  view: View,
  { preemptorSet }: MemberEntry,
  known: Map<Searcher, NoEviction | undefined>,
): NoEviction | undefined {
  const first = preemptorSet?.asks.first;
  if (!preemptorSet || !first || preemptorSet.soughtAt === null) return undefined;
  const searcher = (first.app.gangState?.tree && findGangDemandFor(first)?.subgang) ?? preemptorSet;
  return known.getOrInsertComputed(searcher, () => {
    const refilledAt = budgetRefilledAt(first.app.queue);
    const views = refilledAt > view.now ? [view, { ...view, now: refilledAt }] : [view];
    return known.getOrInsertComputed(sharedKeyOf(views, first) ?? searcher, () => {
      const answer = findVictims(view, first);
      if (typeof answer !== "string") return undefined;
      const lacksBudget = views[1] && typeof findVictims(views[1], first) !== "string";
      return lacksBudget ? "later" : summarizeCause(answer);
    });
  });
}

/** Equal for asks of different applications whose searches end alike in each view. */
function sharedKeyOf(views: readonly View[], ask: MemberEntry): string | undefined {
  const isByUnits = ask.shape.requiredNode === null && usesGangPreemption(ask.app);
  const demand = isByUnits ? findPreemptingDemand(ask) : undefined;
  if (!demand || !mayPreemptOthers(demand) || demand.asks.some(isConfined)) return undefined;
  const keys = views.map((view) => searchKeyOf(view, demand));
  return keys.includes(undefined) ? undefined : `${demand.priority} ${keys}`;
}

function nameOf(
  { app, shape }: MemberEntry,
  obstacle: Obstacle,
  noVictims: NoEviction | undefined,
): WaitingAsk {
  return Object.freeze({
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    allocationKey: shape.key,
    obstacle: Object.freeze(obstacle),
    ...(noVictims === undefined ? {} : { noVictims }),
  });
}
