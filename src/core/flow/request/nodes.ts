// Every node request is checked before anything changes.
//
// Only a creation is answered, with an acceptance or a rejection. Any other request that is
// invalid, or changes nothing, is listed as ignored in the response, except that an unknown action
// for a known node throws.

import { argumentError } from "../../base/fail.js";
import { emptyTable } from "../../base/table.js";
import type { NodeRequest } from "../../contract/input.js";
import { nodeActions } from "../../contract/request-fields.js";
import type { NodeEntry, PartitionEntry } from "../../index/entries.js";
import { newNode } from "../../index/new-entries.js";
import { endUselessClaims } from "../../ledger/claims.js";
import {
  addNode,
  relabelNode,
  resizeNode,
  setNodeSchedulable,
  setWindows,
} from "../../ledger/nodes.js";
import { ignore, type View } from "../../ledger/view.js";
import { keepTags } from "../../model/application/tags.js";
import { keepWindows } from "../../model/node/window.js";
import { findPartition } from "../../model/partition/partition.js";
import { isSameData } from "../../model/reconfigure.js";
import {
  areExact,
  copyOf,
  hasNegative,
  isSame,
  noResources,
  type Resources,
} from "../../model/resources/resources.js";
import { emitAcceptedNode, emitRejectedNode } from "../messages/node-messages.js";
import { type Refusal, reasonFor, refusal } from "../messages/refusal.js";
import { refuseNodeTypes } from "../queue/caps.js";
import { describeNegative, inexact } from "./check-amounts.js";
import { decommission } from "./decommission.js";
import { followFlavor } from "./flavors.js";
import { partitionFor, stopped } from "./partition-for.js";
import { recoverAll, refuseAll } from "./recovery.js";
import { applyWindows, endPlacesAndNominations, refuseWindows } from "./windows.js";

/** Creates, updates, drains or removes a node. */
export function applyNode(view: View, request: NodeRequest): void {
  const { action } = request;
  if (action === "CREATE" || action === "CREATE_DRAIN") return createNode(view, request);
  const partition = findPartition(view, request.partitionName);
  if (partition === undefined) return ignore(view, request, "UNKNOWN_PARTITION");
  const node = partition.nodes.get(request.nodeID);
  if (node === undefined) return ignore(view, request, "UNKNOWN_NODE");
  switch (action) {
    case "UPDATE":
      return updateNode(view, partition, node, request);
    case "DRAIN_NODE":
    case "DRAIN_TO_SCHEDULABLE":
      return setSchedulable(view, partition, node, request);
    case "DECOMISSION":
    case "DECOMMISSION":
      return decommission(view, partition, node);
    default:
      throw argumentError(
        "advance",
        "request.action",
        `one of ${nodeActions.join(", ")}`,
        action satisfies never,
      );
  }
}

/**
 * Registers a node with the allocations that already run on it. If the node or any of these is
 * invalid, the whole request is rejected.
 */
function createNode(view: View, request: NodeRequest): void {
  const partition = partitionFor(view, request.partitionName);
  if ("code" in partition) return emitRejectedNode(view, request, partition);
  const refused = refuseNode(view, partition, request);
  if (refused !== undefined) return emitRejectedNode(view, request, refused);
  acceptNode(view, partition, request);
}

/** Adds a new node and its existing allocations without any check, and answers the shim. */
export function acceptNode(view: View, partition: PartitionEntry, request: NodeRequest): void {
  const { nodeID, action, existingAllocations = [] } = request;
  const total = copyOf(request.schedulableResource ?? noResources);
  const attributes = keepTags(request.attributes);
  // `recoverAll` below adds the foreign allocations, together with the other existing ones.
  const foreign = emptyTable<Resources>();
  const schedulable = action === "CREATE";
  const node = newNode(view.names, partition.flavors, {
    id: nodeID,
    attributes,
    total,
    foreign,
    schedulable,
  });
  addNode(view, partition, node);
  if (request.windows?.length) setWindows(view, partition, node, request.windows);
  emitAcceptedNode(view, request);
  recoverAll(view, partition, node, existingAllocations);
}

function refuseNode(
  view: View,
  partition: PartitionEntry,
  request: NodeRequest,
): Refusal | undefined {
  if (partition.state !== "Active") return stopped(partition);
  if (partition.nodes.has(request.nodeID)) {
    return refusal("NODE_EXISTS", `partition ${partition.name} has an existing node of that name`);
  }
  const total = request.schedulableResource ?? noResources;
  if (hasNegative(total)) return negativeCapacity(total);
  if (!areExact(total)) return inexact(total);
  return (
    refuseNodeTypes(view, partition, total) ??
    refuseWindows(partition, request) ??
    refuseAll(partition, request)
  );
}

function negativeCapacity(total: Resources): Refusal {
  return refusal("NEGATIVE_RESOURCES", `the capacity is negative: ${describeNegative(total)}`);
}

/**
 * Changes a node's capacity, attributes and windows. What the request leaves out stays as it is.
 * The capacity may fall below what is in use, and nothing is evicted for that.
 */
function updateNode(
  view: View,
  partition: PartitionEntry,
  node: NodeEntry,
  request: NodeRequest,
): void {
  const reason = (why: Refusal): string => reasonFor(`node ${node.id}`, why);
  const refused = refuseWindows(partition, request);
  if (refused !== undefined) return ignore(view, request, "INVALID_WINDOW", reason(refused));
  const { schedulableResource: total = node.capacity, windows } = request;
  const hasNewWindows =
    windows !== undefined && !isSameData(keepWindows(windows, view.now), node.windows);
  const isResized = !isSame(node.capacity, total);
  // Undefined: the attributes stay.
  const attributes = partition.choices.updatesAttributes
    ? findNewAttributes(node, request)
    : undefined;
  if (!isResized && !hasNewWindows && attributes === undefined)
    return ignore(view, request, "NO_CHANGE");
  if (hasNegative(total))
    return ignore(view, request, "NEGATIVE_RESOURCES", reason(negativeCapacity(total)));
  if (!areExact(total)) return ignore(view, request, "QUANTITY_OVERFLOW", reason(inexact(total)));
  if (refuseNodeTypes(view, partition, total, node) !== undefined) {
    return ignore(view, request, "TOO_MANY_RESOURCE_TYPES");
  }
  // New attributes may change the flavor, and with it the quotas to which the node's allocations
  // are charged.
  const { flavor } = node;
  if (attributes !== undefined) relabelNode(partition, node, attributes);
  if (node.flavor !== flavor) followFlavor(view, node);
  if (hasNewWindows) applyWindows(view, partition, node, windows);
  if (!isResized) return;
  resizeNode(view, partition, node, copyOf(total));
  endUselessClaims(node);
}

/** Returns the attributes of a request; undefined if it has none, or the node has the same ones. */
function findNewAttributes(
  { attributes: old }: NodeEntry,
  request: NodeRequest,
): NodeEntry["attributes"] | undefined {
  if (request.attributes === undefined) return undefined;
  const attributes = keepTags(request.attributes);
  const keys = Object.keys(attributes);
  const isEqual =
    keys.length === Object.keys(old).length && keys.every((key) => attributes[key] === old[key]);
  return isEqual ? undefined : attributes;
}

/** Drains a node, or makes it schedulable again. Running allocations stay on a drained node. */
function setSchedulable(
  view: View,
  partition: PartitionEntry,
  node: NodeEntry,
  request: NodeRequest,
): void {
  const schedulable = request.action === "DRAIN_TO_SCHEDULABLE";
  if (node.schedulable === schedulable) return ignore(view, request, "NO_CHANGE");
  setNodeSchedulable(partition, node, { schedulable });
  // Nothing can start here any more, so the capacity that is set aside for expected members and for
  // preemptors is given up.
  if (!schedulable) endPlacesAndNominations(view, node.members);
}
