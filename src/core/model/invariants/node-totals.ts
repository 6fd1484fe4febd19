import type { Application } from "../application/application.js";
import { heldOn } from "../application/ask.js";
import type { Partition } from "../partition/partition.js";
import type { Resources } from "../resources/resources.js";
import { type Checked, type Rule, unlessEqual, unlessSame } from "./rule.js";

/** Checks that a node's usage is its allocations plus the capacity held for replacements. */
function* allocatedIsSum(partition: Checked): Iterable<string> {
  const parts = sizesByNode(partition, partition.active);
  for (const node of partition.nodes.rows()) {
    const label = `I-06 ${node.id} allocated`;
    yield* unlessSame(label, node.allocated, parts.get(node.id) ?? []);
  }
}

function* occupiedIsSum(partition: Partition): Iterable<string> {
  const places = new Map<string, string>();
  for (const { id, occupied, foreign } of partition.nodes.rows()) {
    const label = `C-127 ${id} occupied`;
    yield* unlessSame(label, occupied, foreign.rows());
    for (const key of foreign.keys()) {
      const other = places.get(key);
      if (other !== undefined) yield `C-127 foreign ${key} on ${other} and ${id}`;
      places.set(key, id);
    }
  }
}

function* allocationsAreCounted(partition: Checked): Iterable<string> {
  const all = partition.active.flatMap((app) => [...app.allocations.rows()]);
  const placeholders = all.filter((allocation) => allocation.shape.placeholder);
  const id = "I-09";
  yield* unlessEqual(`${id} allocation count`, partition.allocationCount, all.length);
  yield* unlessEqual(`${id} placeholder count`, partition.placeholderCount, placeholders.length);
}

function* nothingIsOrphaned(partition: Checked): Iterable<string> {
  for (const app of partition.active) {
    for (const { nodeID, quotaOnly } of app.held ?? [])
      if (!quotaOnly && !partition.nodes.has(nodeID))
        yield `I-10 ${app.id} has a held place on unknown node ${nodeID}`;
    for (const { key, nodeID } of app.allocations.rows()) {
      if (!partition.nodes.has(nodeID)) yield `I-10 ${app.id} ${key} on unknown node ${nodeID}`;
    }
    for (const { key, claim } of app.asks.rows()) {
      const nodeID = claim?.nodeID ?? null;
      if (nodeID === null || partition.nodes.has(nodeID)) continue;
      yield `I-10 ${app.id} ${key} bound for unknown node ${nodeID}`;
    }
  }
}

function totalIsSum(partition: Partition): Iterable<string> {
  const capacities = [...partition.nodes.rows()].map((node) => node.total);
  return unlessSame(`Q-70 partition ${partition.name} total`, partition.total, capacities);
}

/** The rules about nodes and the partition. */
export const nodeTotals: readonly Rule[] = [
  allocatedIsSum,
  occupiedIsSum,
  allocationsAreCounted,
  nothingIsOrphaned,
  totalIsSum,
];

/** The sizes allocated or held on each node. */
export function sizesByNode(
  partition: Partition,
  apps: Iterable<Application> = partition.applications.rows(),
): Map<string, Resources[]> {
  const sizes = new Map<string, Resources[]>();
  for (const app of apps) {
    for (const { nodeID, resources } of app.allocations.rows()) add(sizes, nodeID, resources);
    for (const ask of app.asks.rows()) {
      const nodeID = heldOn(ask);
      if (nodeID !== null) add(sizes, nodeID, ask.resources);
    }
  }
  return sizes;
}

function add(sizes: Map<string, Resources[]>, name: string, size: Resources): void {
  sizes.getOrInsert(name, []).push(size);
}
