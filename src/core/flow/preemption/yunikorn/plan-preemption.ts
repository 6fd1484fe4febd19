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

/** Whether an ask was blocked before or during node selection. */
export interface FailedAttempt {
  readonly nodesTried: boolean;
}

/**
 * Plans a minimal set of victims that lets an ask fit a node, its quotas and its guarantees.
 * Changes nothing. Source: C-150, C-189.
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

function chooseVictims(
  view: View,
  rules: GuaranteeRules,
  candidates: Candidates,
  nodesTried: boolean,
): Eviction | NoEviction {
  const { ask } = rules;
  const target =
    (nodesTried ? undefined : findFreeNode(view, ask)) ?? findNodeVictims(view, rules, candidates);
  if (target === undefined) return "no-help";
  const victims = completeVictims(rules, target, candidates);
  if (victims === undefined) return "short";
  return victims.length === 0 ? "no-help" : { ask, node: target.node, victims };
}

/** Finds a node for an ask that is blocked only by a quota. Source: C-167. */
function findFreeNode(view: View, ask: MemberEntry): NodeVictims | undefined {
  const node = pickNode(ask.app.partition.nodeIndex, ask, nodeFilterOf(view, ask));
  return node === undefined ? undefined : { node, victims: [], spare: [], isHostAccepted: true };
}

/**
 * Adds victims on any node until the ask's quotas fit, then drops unnecessary ones. Undefined if
 * all do not suffice or no guarantee covers the ask. Source: C-178, C-189.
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

/** Tries to place an ask; undefined: it fits, or lacks something that no victim holds. */
export type FindShortfall = (view: View, ask: MemberEntry) => FailedAttempt | undefined;

/** The victims for one ask on one node. */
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

/** An ask that exceeds its user or group limit does not preempt. Source: C-33. */
function isWithinUserLimits({ app, size }: MemberEntry): boolean {
  return app.scopes.every(
    (scope) =>
      scope.kind === "queue" ||
      size.types.every((type, i) => (size.amounts[i] ?? 0) <= headroomAt(scope, type)),
  );
}
