// Preemption in the manner of Apache YuniKorn: one ask evicts single allocations, so that it fits
// on one node. The ask must stay within its queue's guarantee, and its victims come from queues
// that use more than theirs. The plan has three steps:
//
// 1. Choose a node, with the victims that must leave it.
// 2. If a queue's maximum still blocks the ask, add victims on any node.
// 3. Drop each victim without which the ask would still fit.
//
// For example, an ask needs 4 GPUs. A node has 2 free, so step 1 evicts a task of 2 there. The
// parent queue was at its maximum and now has headroom for only 2, so step 2 evicts 2 more on
// another node.

import type { MemberEntry, QueueEntry } from "../../../index/entries.js";
import { fitsOn } from "../../../index/nodes/capacity.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import { whenEvictable } from "../../../ledger/evictions.js";
import { tentatively } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import type { NoEviction } from "../../../model/obstacle.js";
import { nodeFilterOf } from "../../member/node-filter.js";
import { pickNode } from "../../member/pick-node.js";
import type { Eviction, NoVictims } from "../eviction.js";
import { waitsOnlyForResources } from "../preempting-demand.js";
import { victimQueuesOf } from "../victim-queues.js";
import { Candidates } from "./candidates.js";
import { GuaranteeRules } from "./guarantee-rules.js";
import { findNodeVictims } from "./node-victims.js";
import { type NodeVictims, neededVictims, relieves } from "./victims.js";

/** How the attempt to place an ask without preemption has failed. */
export interface FailedAttempt {
  /** True if no node took the ask. False if a quota blocked it before any node was tried. */
  readonly nodesTried: boolean;
}

/**
 * Plans a minimal set of victims that lets an ask fit a node, its quotas and its guarantees.
 * Changes nothing.
 */
export function planPreemption(
  view: View,
  ask: MemberEntry,
  { nodesTried }: FailedAttempt,
): Eviction | NoEviction {
  return tentatively(ask.app.partition, (transaction) =>
    planWithinLimits(view, new GuaranteeRules(ask, transaction), nodesTried),
  );
}

function planWithinLimits(
  view: View,
  rules: GuaranteeRules,
  nodesTried: boolean,
): Eviction | NoEviction {
  const { ask } = rules;
  if (!rules.mayCover) return "guarantee";
  const victimQueues = [...victimQueuesOf(ask)].filter(([leaf]) => rules.isOver(leaf));
  const candidates = new Candidates(view, ask, new Map(victimQueues));
  const plan = chooseVictims(view, rules, candidates, nodesTried);
  if (typeof plan === "string") return candidates.isAnyTooYoung ? "later" : plan;
  const when = whenEvictable(view, plan.victims);
  if (when === "now") return plan;
  return when === "later" ? "later" : "short";
}

/** Chooses the node and the victims, in the three steps described above. */
function chooseVictims(
  view: View,
  rules: GuaranteeRules,
  candidates: Candidates,
  nodesTried: boolean,
): Eviction | NoEviction {
  const { ask } = rules;
  // If only a quota has blocked the ask, a node may be free without any eviction.
  const target =
    (nodesTried ? undefined : findFreeNode(view, ask)) ?? findNodeVictims(view, rules, candidates);
  if (target === undefined) return "no-help";
  const victims = completeVictims(rules, target, candidates);
  if (victims === undefined) return "short";
  return victims.length === 0 ? "no-help" : { ask, node: target.node, victims };
}

/** Finds the node that an ask would get if it had enough headroom; undefined if none is free. */
function findFreeNode(view: View, ask: MemberEntry): NodeVictims | undefined {
  const node = pickNode(ask.app.partition.nodeIndex, ask, nodeFilterOf(view, ask));
  // `pickNode` has applied the node filters of the host.
  return node === undefined ? undefined : { node, victims: [], spare: [], isHostAccepted: true };
}

/**
 * Steps 2 and 3: adds victims on any node until the ask's quotas fit, and then drops unnecessary
 * ones. Undefined if all candidates do not suffice, or no guarantee covers the ask.
 */
function completeVictims(
  rules: GuaranteeRules,
  { node, victims, isHostAccepted }: NodeVictims,
  candidates: Candidates,
): readonly MemberEntry[] | undefined {
  const { ask, transaction } = rules;
  for (const victim of victims) transaction.countUsage(victim, -1);
  const others = findQuotaVictims(rules, victims, candidates);
  for (const other of others) transaction.countUsage(other, -1);
  const isEnough = (): boolean =>
    hasHeadroom(rules) && rules.covers(ask.size) && fitsOn(node, ask.size);
  if (!isEnough()) return undefined;
  // If the host's filters have accepted the node with exactly its victims gone, all of those must
  // go.
  if (isHostAccepted) return [...victims, ...neededVictims(transaction, others, isEnough)];
  return neededVictims(transaction, [...victims, ...others], isEnough);
}

/** The further victims that the ask needs for headroom. Leaves the transaction unchanged. */
function findQuotaVictims(
  rules: GuaranteeRules,
  chosen: readonly MemberEntry[],
  candidates: Candidates,
): readonly MemberEntry[] {
  if (hasHeadroom(rules)) return [];
  const { ask, transaction } = rules;
  const checkpoint = transaction.checkpoint();
  const victims: MemberEntry[] = [];
  for (const candidate of candidates.everywhere) {
    const helps = relieves(candidate, ask, (type) => leastHeadroom(rules.path, type));
    if (!helps || chosen.includes(candidate) || !rules.transfer(candidate)) continue;
    victims.push(candidate);
    if (hasHeadroom(rules)) break;
  }
  transaction.rollback(checkpoint);
  return victims;
}

function hasHeadroom({ ask: { size }, path }: GuaranteeRules): boolean {
  return size.types.every((type, i) => (size.amounts[i] ?? 0) <= leastHeadroom(path, type));
}

function leastHeadroom(queues: readonly QueueEntry[], type: number): number {
  return queues.reduce(
    (least, queue) => Math.min(least, headroomAt(queue, type)),
    Number.POSITIVE_INFINITY,
  );
}

/** Tries to place an ask. Returns undefined if it fits, or lacks something that no victim holds. */
export type FindShortfall = (view: View, ask: MemberEntry) => FailedAttempt | undefined;

/** Finds the victims and the node for one ask, or returns why it cannot preempt. */
export function victimsForAsk(
  view: View,
  ask: MemberEntry,
  findShortfall: FindShortfall,
): Eviction | NoVictims {
  if (!waitsOnlyForResources(ask)) return "not-ready";
  view.attemptsLeft -= 1;
  const shortfall = isWithinUserLimits(ask) ? findShortfall(view, ask) : undefined;
  return shortfall === undefined ? "no-help" : planPreemption(view, ask, shortfall);
}

function isWithinUserLimits({ app, size }: MemberEntry): boolean {
  return app.scopes.every(
    (scope) =>
      scope.kind === "queue" ||
      size.types.every((type, i) => (size.amounts[i] ?? 0) <= headroomAt(scope, type)),
  );
}
