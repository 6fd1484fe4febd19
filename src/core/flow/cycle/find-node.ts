import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { pickNode } from "../member/pick-node.js";
import { anyNode, type Terms } from "../member/terms.js";
import type { Stop } from "./stop.js";

/** Selects a node for an ask, or returns why none fits. Source: C-41 to C-45. */
export function findNode(ask: MemberEntry, terms: Terms): NodeEntry | Stop {
  const { nodeIndex } = ask.app.partition;
  const node = pickNode(nodeIndex, ask, terms);
  if (node !== undefined) return node;
  const hasRoom = terms !== anyNode && nodeIndex.firstFit(ask.size, () => true) !== undefined;
  if (hasRoom) return { at: "host", heeds: terms.heeds };
  return { at: "nodes", size: ask.size };
}
