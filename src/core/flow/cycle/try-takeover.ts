import { must } from "../../base/fail.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { asksOf } from "../../index/line.js";
import { findReplacementShortage } from "../../ledger/never-preempt.js";
import type { View } from "../../ledger/view.js";
import { pickOtherNode } from "../member/pick-node.js";
import { fitsPlaceholder } from "../member/takeover.js";
import { termsOf } from "../member/terms.js";
import type { Decision } from "./decision.js";
import { waitAt } from "./stop.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next real ask that can replace a placeholder. Only a node filter can prevent it. Source:
 * G-30, C-77, L-18.
 */
export function tryTakeover(view: View, partition: PartitionEntry): Decision | undefined {
  return walkQueues(partition.root, "takeover", (leaf) => tryLeaf(view, partition, leaf));
}

function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const { lines } = leaf.takeover;
  for (let line = lines.first; line !== undefined; line = lines.first) {
    const decision = tryEach(view, asksOf(line));
    if (decision !== undefined) return decision;
    line.leave();
    waitAt(partition, line, { at: "host", heeds: () => true });
  }
  return undefined;
}

/**
 * Tries, in order, the asks that wait for placeholders. Prefers a placeholder's own node, then the
 * first usable pair on another node. Source: G-36.
 */
export function tryEach(view: View, asks: Iterable<MemberEntry>): Decision | undefined {
  let usable: { ask: MemberEntry; placeholder: MemberEntry } | undefined;
  for (const ask of asks) {
    if (findReplacementShortage(ask) !== undefined) continue;
    for (const placeholder of placeholdersFor(ask)) {
      if (!fitsPlaceholder(ask, placeholder)) return { kind: "cancel", placeholder, ask };
      if (view.profile.choices.takeoverNode === "at-confirmation") {
        return { kind: "takeOver", takeover: { ask, placeholder, node: null } };
      }
      usable ??= { ask, placeholder };
      const node = must(placeholder.node ?? undefined, "a placeholder stands on a node");
      if (termsOf(view, ask, placeholder).refuse(node) !== undefined) continue;
      return { kind: "takeOver", takeover: { ask, placeholder, node } };
    }
  }
  return usable === undefined ? undefined : tryOtherNode(view, usable.ask, usable.placeholder);
}

function tryOtherNode(
  view: View,
  ask: MemberEntry,
  placeholder: MemberEntry,
): Decision | undefined {
  const node = pickOtherNode(ask, placeholder.node, termsOf(view, ask, placeholder));
  if (node === undefined) return undefined;
  return { kind: "takeOver", takeover: { ask, placeholder, node } };
}

/** Under a topology request, the placeholder of the same rank comes first. */
function* placeholdersFor({ app, shape }: MemberEntry): Generator<MemberEntry> {
  const free = app.groups.get(shape.taskGroupName ?? "")?.free ?? [];
  if (app.gangState?.topologyKey)
    for (const each of free) if (each.shape.rank === shape.rank) yield each;
  yield* free;
}
