import { must } from "../../base/fail.js";
import { isBeforeGate } from "../../index/course.js";
import type { MemberEntry, NodeEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import type { Line } from "../../index/line.js";
import { fitsOn } from "../../index/scarcity.js";
import { findGangShortage, findShortageFor, type Shortage } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { type Terms, termsOf } from "../member/terms.js";
import type { Decision } from "./decision.js";
import { findNode } from "./find-node.js";
import { type Stop, stopLine } from "./stop.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next reserved ask that fits its reserved node or another one. The others wait for node
 * capacity. Source: C-63 to C-67.
 */
export function tryClaim(view: View, partition: PartitionEntry): Decision | undefined {
  if (partition.root.claim.below.size === 0) return undefined;
  return walkQueues(partition.root, "claim", (leaf) => tryLeaf(view, partition, leaf));
}

/** Tries all asks on their reserved nodes first, then on other nodes. */
function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const lines = [...leaf.claim.lines];
  for (const find of [findOwn, findOther]) {
    for (const line of lines) {
      const ask = claimantOf(line);
      const node = find(ask, termsOf(view, ask));
      if ("at" in node || findLack(ask) !== undefined) continue;
      return { kind: "place", placement: { ask, node } };
    }
  }
  for (const line of lines) {
    const ask = claimantOf(line);
    stopLine(partition, line, findStop(ask, termsOf(view, ask)));
  }
  return undefined;
}

/** Whether a reserved ask could be placed now, on any node. */
export function canMoveIn(view: View, ask: MemberEntry): boolean {
  const terms = termsOf(view, ask);
  const hasRoom = [findOwn, findOther].some((find) => !("at" in find(ask, terms)));
  return hasRoom && findLack(ask) === undefined;
}

/**
 * Checks nodes before quotas. Any release may free headroom, so an ask waiting on a quota would be
 * retried each time although its node is still full.
 */
function findStop(ask: MemberEntry, terms: Terms): Stop {
  const own = findOwn(ask, terms);
  const other = findOther(ask, terms);
  const lack = findLack(ask);
  if (lack !== undefined && !("at" in own && "at" in other)) return lack;
  return "at" in own && own.at === "host" ? own : "at" in other ? other : atNodes(ask);
}

function findLack(ask: MemberEntry): Shortage | undefined {
  return isBeforeGate(ask.app) ? findGangShortage(ask.app) : findShortageFor(ask);
}

function claimantOf({ bundles }: Line): MemberEntry {
  return must(bundles.first?.asks.first, "a line that is listed has an ask");
}

/** The ask's reserved node if it fits now, even if the node is draining. */
function findOwn(ask: MemberEntry, { heeds, refuse }: Terms): NodeEntry | Stop {
  const node = ask.claim?.node ?? undefined;
  if (node === undefined || !fitsOn(node, ask.size)) return atNodes(ask);
  return refuse(node) === undefined ? node : { at: "host", heeds };
}

function findOther(ask: MemberEntry, terms: Terms): NodeEntry | Stop {
  return ask.shape.requiredNode === null ? findNode(ask, terms) : atNodes(ask);
}

function atNodes({ size }: MemberEntry): Stop {
  return { at: "nodes", size };
}
