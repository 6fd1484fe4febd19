import { nodeFilterOf } from "../../core/flow/member/node-filter.js";
import { listRefusals } from "../../core/flow/member/tally-refusals.js";
import { blockingReservations } from "../../core/flow/reservation/backfill.js";
import type { MemberEntry, NodeEntry } from "../../core/index/entries.js";
import { couldHold, fitsOn, freeOn } from "../../core/index/nodes/capacity.js";
import { isOpen } from "../../core/index/nodes/node-index.js";
import type { ReservationEntry } from "../../core/index/reservations/reservation-entry.js";
import type { View } from "../../core/ledger/view.js";
import { amountIn } from "../../core/model/resources/amounts.js";
import { demandFor } from "../obstacles/describe-failure.js";
import type { NodeTally } from "./explanation.js";

/** Counts the nodes that suit an ask, and the rest by why they do not. */
export function tallyNodes(view: View, ask: MemberEntry): NodeTally {
  const blocking = ask.claim === null ? blockingReservations(view, demandFor(view, ask)) : [];
  const { refuse } = nodeFilterOf(view, ask);
  const { nodes } = ask.app.partition;
  const tally = { draining: 0, tooSmall: 0, full: 0, kept: 0, suitable: 0 };
  const refused = new Map<string, number>();
  for (const node of nodes.values()) {
    const lack = findUnfitReason(node, ask, blocking);
    const reason = lack === undefined ? refuse(node) : undefined;
    if (reason === undefined) tally[lack ?? "suitable"] += 1;
    else refused.set(reason, (refused.get(reason) ?? 0) + 1);
  }
  return Object.freeze({ total: nodes.size, ...tally, refused: listRefusals(refused) });
}

function findUnfitReason(
  node: NodeEntry,
  { size, claim }: MemberEntry,
  blocking: readonly ReservationEntry[],
): "draining" | "tooSmall" | "full" | "kept" | undefined {
  if (!node.schedulable) return "draining";
  if (!couldHold(node, size)) return "tooSmall";
  if (!fitsOn(node, size)) {
    const fitsButForNominees = size.types.every(
      (type) => amountIn(size, type) <= freeOn(node, type) + (node.nominated?.[type] ?? 0),
    );
    if (!fitsButForNominees) return "full";
    return claim?.node === node ? undefined : "kept";
  }
  return isOpen(node) && blocking.every((entry) => entry.spareSlotsOn(node, size) > 0)
    ? undefined
    : "kept";
}
