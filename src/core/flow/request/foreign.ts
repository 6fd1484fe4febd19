import type {
  AllocationAsk,
  ExistingAllocation,
  PlacedAllocation,
  ReleaseAllocation,
} from "../../contract/input.js";
import type { NodeEntry, PartitionEntry } from "../../index/entries.js";
import { endUselessClaims } from "../../ledger/claims.js";
import { putForeign, takeForeign } from "../../ledger/nodes.js";
import { ignore, type View } from "../../ledger/view.js";
import { findTag, type Tags } from "../../model/application/tags.js";
import { findPartition } from "../../model/partition/partition.js";
import { isSame } from "../../model/resources/resources.js";
import { emitRejectedAllocation } from "../messages/allocation-messages.js";
import { type Refusal, refusal } from "../messages/refusal.js";
import { refuseAmounts } from "./check-amounts.js";
import { openPartitionFor } from "./partition-for.js";

/** Whether the tag `foreign` is present, with any value. */
export function isForeign(tags: Tags | undefined): boolean {
  return tags !== undefined && findTag(tags, "foreign") !== undefined;
}

/** Rejects a foreign ask: only allocations can be foreign. */
export function refuseForeignAsk(view: View, request: AllocationAsk): void {
  const refused = refusal("INVALID_ASK", "trying to add a foreign request (non-allocation)");
  emitRejectedAllocation(view, request, refused);
}

/** Applies a foreign allocation. Only a rejection produces an effect. */
export function applyForeign(view: View, request: PlacedAllocation): void {
  const partition = openPartitionFor(view, request.partitionName);
  if ("code" in partition) return emitRejectedAllocation(view, request, partition);
  const node = partition.nodes.get(request.nodeID);
  if (node === undefined) {
    const unknown = refusal("NODE_UNKNOWN", `failed to find node ${request.nodeID}`);
    return emitRejectedAllocation(view, request, unknown);
  }
  const refused = refuseForeign(request);
  if (refused !== undefined) return emitRejectedAllocation(view, request, refused);
  const outcome = registerForeign(view, partition, request, node);
  if (outcome === "same") ignore(view, request, "NO_CHANGE");
}

/** Rejects an invalid foreign allocation. Empty resources are valid. */
export function refuseForeign(request: ExistingAllocation): Refusal | undefined {
  if (request.allocationKey === "") return refusal("INVALID_ASK", "an allocation needs a key");
  return refuseAmounts(request.resourcePerAlloc);
}

/** Adds, resizes or moves a foreign allocation. */
export function registerForeign(
  view: View,
  partition: PartitionEntry,
  { allocationKey: key, resourcePerAlloc: resources }: ExistingAllocation,
  node: NodeEntry,
): "same" | "changed" {
  const known = node.foreign.get(key);
  if (known !== undefined && isSame(known, resources)) return "same";
  putForeign(view, partition, node, key, resources);
  endUselessClaims(node);
  return "changed";
}

/** Releases a foreign allocation, which has a key but no application. */
export function releaseForeign(view: View, request: ReleaseAllocation): void {
  const { partitionName, allocationKey = "" } = request;
  const partition = findPartition(view, partitionName);
  if (partition === undefined) return ignore(view, request, "UNKNOWN_PARTITION");
  if (!partition.foreign.has(allocationKey)) return ignore(view, request, "UNKNOWN_KEY");
  takeForeign(view, partition, allocationKey);
}
