import { must } from "../../base/fail.js";
import type { AskClass } from "../../index/asks/ask-class.js";
import { demandOfAsk, totalOf } from "../../index/asks/demand.js";
import { isBeforeGate } from "../../index/asks/eligibility.js";
import type { MemberEntry, NodeEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { fitsOn } from "../../index/nodes/capacity.js";
import { usesGangPreemption } from "../../index/preemption/preemptor-rules.js";
import {
  findGangShortage,
  findInfeasibleQuota,
  findShortageFor,
  type Shortage,
} from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { type NodeFilter, nodeFilterOf } from "../member/node-filter.js";
import type { Decision } from "./decision.js";
import { blockAskClass, type Failure } from "./failure.js";
import { findNode } from "./find-node.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next reserved ask that fits its reserved node or another one. The others wait for node
 * capacity.
 */
export function tryClaim(view: View, partition: PartitionEntry): Decision | undefined {
  if (partition.root.claim.below.size === 0) return undefined;
  return walkQueues(partition.root, "claim", (leaf) => tryLeaf(view, partition, leaf));
}

/** Tries all asks on their reserved nodes first, then on other nodes. */
function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const askClasses = [...leaf.claim.askClasses];
  for (const find of [findOwn, findOther]) {
    for (const askClass of askClasses) {
      const ask = claimantOf(askClass);
      const node = find(ask, nodeFilterOf(view, ask));
      if ("at" in node || findShortfall(ask) !== undefined) continue;
      return { kind: "place", placement: { ask, node } };
    }
  }
  for (const askClass of askClasses) {
    const ask = claimantOf(askClass);
    if (
      ask.claim !== null &&
      partition.options.dropsUselessClaims &&
      findInfeasibleQuota(demandOfAsk(ask))
    )
      return { kind: "endClaim", claim: ask.claim };
    blockAskClass(partition, askClass, findFailure(ask, nodeFilterOf(view, ask)));
  }
  return undefined;
}

/** Whether a reserved ask could be placed now, on any node. */
export function canUseClaim(view: View, ask: MemberEntry): boolean {
  const filter = nodeFilterOf(view, ask);
  const hasCapacity = [findOwn, findOther].some((find) => !("at" in find(ask, filter)));
  return hasCapacity && findShortfall(ask) === undefined;
}

/**
 * Says what a reserved ask waits for. Full nodes take precedence over quotas: any release may free
 * headroom, so an ask waiting on a quota would be retried each time although its node is still
 * full.
 */
function findFailure(ask: MemberEntry, filter: NodeFilter): Failure {
  const own = findOwn(ask, filter);
  const other = findOther(ask, filter);
  const shortfall = findShortfall(ask);
  if (shortfall !== undefined && !("at" in own && "at" in other)) return shortfall;
  return "at" in own && own.at === "host" ? own : "at" in other ? other : atNodes(ask);
}

function findShortfall(ask: MemberEntry): Shortage | undefined {
  return isBeforeGate(ask.app) ? findGangShortage(ask.app) : findShortageFor(ask);
}

function claimantOf({ askSets }: AskClass): MemberEntry {
  return must(askSets.first?.asks.first, "an ask class that is listed has an ask");
}

/** The ask's reserved node if it fits now, even if the node is draining. */
function findOwn(ask: MemberEntry, { requeueHint, refuse }: NodeFilter): NodeEntry | Failure {
  const node = ask.claim?.node ?? undefined;
  if (node === undefined || !fitsOn(node, totalOf([ask, ...preemptorsAhead(ask, node)])))
    return atNodes(ask);
  return refuse(node) === undefined ? node : { at: "host", requeueHint };
}

/**
 * The asks that have preempted on a node, and so go before an ask that has only reserved it. Empty
 * under YuniKorn's preemption, which gives freed capacity to the oldest claim.
 */
function preemptorsAhead({ app, claim }: MemberEntry, { claims }: NodeEntry): MemberEntry[] {
  if (claim?.kind !== "reservation" || !usesGangPreemption(app.partition)) return [];
  return [...claims].filter((other) => other.claim?.kind === "preemption");
}

function findOther(ask: MemberEntry, filter: NodeFilter): NodeEntry | Failure {
  return ask.shape.requiredNode === null ? findNode(ask, filter) : atNodes(ask);
}

function atNodes({ size }: MemberEntry): Failure {
  return { at: "nodes", size };
}
