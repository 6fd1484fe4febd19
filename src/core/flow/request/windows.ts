import { ascending } from "../../base/order.js";
import type { NodeRequest } from "../../contract/input.js";
import type { MemberEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import { isClosed } from "../../index/nodes/windows.js";
import { setWindows } from "../../ledger/nodes.js";
import type { View } from "../../ledger/view.js";
import { findWindowsError, type NodeWindow } from "../../model/node/window.js";
import { capacityRequirement } from "../../model/profile/derived-options.js";
import { vacateNode } from "../member/expected-members.js";
import { instantAt, spanOf } from "../member/open-nodes.js";
import { type Refusal, refusal } from "../messages/refusal.js";
import { loseClaim } from "./decommission.js";

/** Rejects the windows of a node request. */
export function refuseWindows(
  { options }: PartitionEntry,
  { windows = [] }: NodeRequest,
): Refusal | undefined {
  const error = findWindowsError(windows);
  if (error !== undefined) return refusal("INVALID_WINDOW", error);
  if (windows.length === 0 || options.managesCapacity) return undefined;
  return refusal("INVALID_WINDOW", `windows need ${capacityRequirement}`);
}

/**
 * Sets the windows of a node, or follows the start or end of one. Held places and nominations that
 * could no longer be taken end, as on a drained node.
 */
export function applyWindows(
  view: View,
  partition: PartitionEntry,
  node: NodeEntry,
  windows: readonly NodeWindow[] = node.windows ?? [],
): void {
  setWindows(view, partition, node, windows);
  const excluded = [...node.members].filter((member) => {
    const { app, shape } = member;
    const purpose = app.heldPlaces?.get(member)?.purpose;
    const isUnderway =
      purpose === "replacement" ||
      (purpose === "remainder" && app.realCount + app.placeholderCount > 0);
    const span = isUnderway ? instantAt(view.now) : spanOf(app, view.now);
    return shape.requiredNode === null && isClosed(node, app.queue.path, span);
  });
  endPlacesAndNominations(view, new Set(excluded));
}

/** Frees what is set aside for some of the members of a node. Running ones stay. */
export function endPlacesAndNominations(view: View, members: Set<MemberEntry>): void {
  vacateNode(view, { members });
  for (const { claim } of [...members].sort(ascending(({ shape }) => shape.arrival)))
    if (claim?.kind === "nomination") loseClaim(claim);
}
