import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { whenEvictable } from "../../../ledger/evictions.js";
import type { View } from "../../../ledger/view.js";
import { nodeFilterOf } from "../../member/node-filter.js";
import { pickNode } from "../../member/pick-node.js";
import { victimQueuesOf } from "../victim-queues.js";
import { Candidates } from "./candidates.js";
import { Lack, withoutSpare } from "./lack.js";
import { findNodeVictims, type NodeVictims } from "./node-victims.js";
import { Promises } from "./promises.js";

/** The victims for an ask, and its nominated node. */
export interface Eviction {
  readonly ask: MemberEntry;
  readonly node: NodeEntry;
  /** Empty if enough allocations on its required node are already terminating. */
  readonly victims: readonly MemberEntry[];
}

/**
 * Why an ask cannot preempt: no guarantee covers it, no candidate helps, all candidates do not
 * suffice, or an eviction limit applies. Source: C-94.
 */
export type NoEviction = "guarantee" | "no-help" | "short" | "later";

/** Whether an ask was blocked before or during node selection. */
export interface Stopped {
  readonly nodesTried: boolean;
}

/**
 * Plans a minimal set of victims that lets an ask fit a node, its quotas and its guarantees.
 * Changes nothing. Source: C-150, C-189.
 */
export function planPreemption(
  view: View,
  ask: MemberEntry,
  { nodesTried }: Stopped,
): Eviction | NoEviction {
  const promises = new Promises(ask);
  if (!promises.mayCover) return "guarantee";
  const victimQueues = [...victimQueuesOf(ask)].filter(([leaf]) => promises.isOver(leaf));
  const candidates = new Candidates(view, ask, new Map(victimQueues));
  const plan = planAmong(view, ask, candidates, nodesTried);
  if (typeof plan === "string") return candidates.isAnyTooYoung ? "later" : plan;
  const when = whenEvictable(view, plan.victims);
  if (when === "now") return plan;
  return when === "later" ? "later" : "short";
}

function planAmong(
  view: View,
  ask: MemberEntry,
  candidates: Candidates,
  nodesTried: boolean,
): Eviction | NoEviction {
  const target =
    (nodesTried ? undefined : findFreeNode(view, ask)) ?? findNodeVictims(view, ask, candidates);
  if (target === undefined) return "no-help";
  const victims = complete(ask, target, candidates);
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
function complete(
  ask: MemberEntry,
  { node, victims, isHostAccepted }: NodeVictims,
  candidates: Candidates,
): readonly MemberEntry[] | undefined {
  const [here, onWay, promises] = [Lack.on(node, ask), Lack.onWay(ask), new Promises(ask)];
  const all = [here, onWay, promises];
  for (const victim of victims) for (const each of all) each.remove(victim);
  const others = onWay.isMet ? [] : findOthers(ask, victims, candidates);
  for (const other of others) for (const each of all) each.remove(other);
  const isEnough = () => onWay.isMet && promises.coverAsk && here.isMet;
  if (!isEnough()) return undefined;
  if (isHostAccepted) return [...victims, ...withoutSpare(others, all, isEnough)];
  return withoutSpare([...victims, ...others], all, isEnough);
}

function findOthers(
  ask: MemberEntry,
  victims: readonly MemberEntry[],
  candidates: Candidates,
): readonly MemberEntry[] {
  const [onWay, promises] = [Lack.onWay(ask), new Promises(ask)];
  for (const victim of victims) for (const each of [onWay, promises]) each.remove(victim);
  const others: MemberEntry[] = [];
  for (const candidate of candidates.everywhere) {
    if (victims.includes(candidate) || !onWay.isHelpedBy(candidate)) continue;
    if (!promises.handOver(candidate)) continue;
    onWay.remove(candidate);
    others.push(candidate);
    if (onWay.isMet) break;
  }
  return others;
}
