import type { ExistingAllocation, NodeRequest } from "../../contract/input.js";
import type { NodeEntry, PartitionEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { partitionNameOf, type Refusal, refusal } from "../messages/refusal.js";
import { isForeign, refuseForeign, registerForeign } from "./foreign.js";
import { refuseExisting, registerExisting } from "./members.js";

/**
 * Returns the first rejection among a new node's existing allocations, which rejects the node too;
 * undefined if all are valid.
 */
export function refuseAll(partition: PartitionEntry, request: NodeRequest): Refusal | undefined {
  for (const existing of request.existingAllocations ?? []) {
    const refused = refuseOne(partition, existing, request.nodeID);
    if (refused !== undefined) return about(existing, refused);
  }
  return undefined;
}

/** Registers the allocations that come with a node, all of which were checked before. */
export function recoverAll(
  view: View,
  partition: PartitionEntry,
  node: NodeEntry,
  existing: readonly ExistingAllocation[],
): void {
  for (const each of existing) {
    if (isForeign(each.allocationTags)) {
      registerForeign(view, partition, each, node);
      continue;
    }
    const app = partition.applications.get(each.applicationID);
    if (app !== undefined) registerExisting(view, app, each, node);
  }
}

function refuseOne(
  partition: PartitionEntry,
  existing: ExistingAllocation,
  nodeID: string,
): Refusal | undefined {
  if (existing.partitionName !== undefined && partitionNameOf(existing) !== partition.name) {
    return refusal("PARTITION_UNKNOWN", "it names another partition than the node");
  }
  if (existing.nodeID === undefined)
    return refusal("NODE_UNKNOWN", `it needs the nodeID ${nodeID}`);
  if (existing.nodeID !== nodeID) {
    return refusal("NODE_UNKNOWN", `it is allocated on another node, ${existing.nodeID}`);
  }
  if (isForeign(existing.allocationTags)) return refuseForeign(existing);
  const app = partition.applications.get(existing.applicationID);
  if (app === undefined) return refusal("APP_UNKNOWN", "failed to find application");
  return refuseExisting(app, existing);
}

function about({ applicationID, allocationKey }: ExistingAllocation, why: Refusal): Refusal {
  return refusal(why.code, `allocation ${allocationKey} of ${applicationID}: ${why.detail}`);
}
