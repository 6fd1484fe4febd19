import { must } from "../../base/fail.js";
import { delist, isHeld, sortBy } from "../../index/bundle.js";
import { heedsNobody } from "../../index/door.js";
import type { MemberEntry, PartitionEntry, QueueEntry } from "../../index/entries.js";
import { fileMoved, noteApplication } from "../../index/file-application.js";
import type { View } from "../../ledger/view.js";
import { type Terms, termsOf } from "../member/terms.js";
import type { Decision } from "./decision.js";
import { findToKeep } from "./find-to-keep.js";
import { GateWalk } from "./gate-walk.js";
import { isAtNodes, isStop, type Stop, stopLine } from "./stop.js";
import { tryApplication } from "./try-application.js";
import { tryAsk } from "./try-ask.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next ask, or gang, that can be placed where there is room. Whoever finds none waits where
 * it was stopped, with all that are like it, and is not looked at until that has changed.
 * Source: C-16, C-17, C-41, L-03.
 */
export function tryPlacement(view: View, partition: PartitionEntry): Decision | undefined {
  return walkQueues(partition.root, "placement", (leaf) => tryLeaf(view, partition, leaf));
}

/** A gang that has yet to start has its turn among all others. */
function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const { lines } = leaf.placement;
  const gate = leaf.gate.isOpen ? new GateWalk(view, partition, leaf) : undefined;
  for (let line = lines.first; line !== undefined; line = lines.first) {
    const { first: bundle } = line.bundles;
    const gang = gate?.tryBefore(bundle);
    if (gang !== undefined) return gang;
    if (leaf.settings.backoff > 0) {
      const decision = tryApplication(view, partition, line);
      if (decision !== undefined) return decision;
      continue;
    }
    const ask = must(bundle?.asks.first, "a line that is listed has an ask");
    const terms = termsOf(view, ask);
    const outcome = waitsLike(ask, terms) ? refusedLikeOthers : tryAsk(view, ask, terms);
    if (!isStop(outcome)) return outcome;
    const kept = ask.isRipe && isAtNodes(outcome) ? findToKeep(ask, terms) : undefined;
    if (kept !== undefined && kept !== "refused") return { kind: "reserve", placement: kept };
    // Others of the line may fare better, in their turn.
    if ((outcome.at === "host" || kept === "refused") && !isSorted(ask, terms)) {
      setApart(partition, ask, terms);
      continue;
    }
    stopLine(partition, line, outcome);
    if (mayKeepLater(ask, outcome)) partition.waiting.forUnreservedNode.wait(line, 0);
  }
  return gate?.tryBefore(undefined);
}

/** Whether an ask that found no node would keep one as soon as there is one for it. */
function mayKeepLater({ isRipe, shape }: MemberEntry, stop: Stop): boolean {
  return isRipe || (shape.requiredNode !== null && isAtNodes(stop));
}

const refusedLikeOthers: Stop = { at: "host", heeds: heedsNobody };

/** Whether an ask stands with those to which the host says the same. */
function isSorted({ conditions }: MemberEntry, { key }: Terms): boolean {
  return key === conditions;
}

/** Whether those to which the host says the same wait already. */
function waitsLike(ask: MemberEntry, terms: Terms): boolean {
  if (terms.key === undefined || isSorted(ask, terms)) return false;
  return isHeld(ask, terms.key);
}

/**
 * The host may accept the next one. Who is refused goes to those who fare alike; one that fares for
 * itself is passed over until anything has happened. So are placeholders: a gang counts them by
 * their size alone.
 */
function setApart(partition: PartitionEntry, ask: MemberEntry, { key }: Terms): void {
  if (key === undefined || ask.shape.placeholder) {
    delist(ask);
    partition.waiting.refused.push(ask);
  } else sortBy(key, ask);
  noteApplication(ask.app);
  fileMoved(partition);
}
