import { optional } from "../../core/base/optional.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { DomainNumbering } from "../domains.js";
import { typesOn } from "../main-resource.js";
import type { Autoscaler, NodePlan } from "../workload.js";
import type { NameIndex } from "./name-index.js";
import type { Scenario } from "./schema.js";
import type { ScenarioError } from "./text.js";

/** Expands the node entries of a scenario into single nodes, with their topology labels. */
export function expandNodes({ nodes }: Scenario, names: NameIndex): NodePlan[] {
  const numbering = new DomainNumbering();
  return nodes.flatMap((entry) => {
    const { capacity, attributes, domains } = entry;
    return names.idsOf(entry).map((id, index) => {
      const labels = domains ? { ...attributes, ...numbering.next(domains, index) } : attributes;
      return { id, capacity, ...optional("attributes", labels) };
    });
  });
}

/** Converts a scenario's autoscaler to that of a workload. */
export function autoscalerOf({ autoscaler }: Scenario): Autoscaler | undefined {
  if (autoscaler === undefined) return undefined;
  const { name, capacity, attributes, most, startUp, idle } = autoscaler;
  const times = { startUpMs: startUp, idleMs: idle };
  return { name, capacity, ...optional("attributes", attributes), most, ...times };
}

/** The cluster at the autoscaler's maximum. */
export function largestCluster(
  nodes: readonly NodePlan[],
  autoscaler: Autoscaler | undefined,
): readonly NodePlan[] {
  if (autoscaler === undefined) return nodes;
  const { name: id, capacity, most } = autoscaler;
  return [...nodes, ...Array.from({ length: most }, () => ({ id, capacity }))];
}

/** Checks the resource types, devices and autoscaler names of a cluster. */
export function checkCluster(
  scenario: Scenario,
  nodes: readonly NodePlan[],
): ScenarioError | undefined {
  const { resource, devices } = scenario;
  const types = typesOn(scenario.nodes);
  for (const [key, type] of Object.entries({ resource, devices })) {
    if (type === undefined || types.includes(type)) continue;
    return { path: [key], message: `no node has ${type}, only ${types.join(", ")}` };
  }
  return checkDevices(scenario) ?? checkAutoscalerNames(scenario, nodes);
}

function checkDevices({ nodes, autoscaler, devices }: Scenario): ScenarioError | undefined {
  if (devices === undefined) return undefined;
  const isFractional = (kind: Pick<NodePlan, "capacity">) =>
    amountOf(kind.capacity, devices) % 1000 > 0;
  const at = nodes.findIndex(isFractional);
  const isOdd = autoscaler !== undefined && isFractional(autoscaler);
  if (at === -1 && !isOdd) return undefined;
  const path = at === -1 ? ["autoscaler", "capacity"] : ["nodes", at, "capacity"];
  return { path, message: `must have ${devices} in whole devices of 1000 each` };
}

/** Refuses an autoscaler whose numbered names could collide with an existing node. */
function checkAutoscalerNames(
  { autoscaler }: Scenario,
  nodes: readonly NodePlan[],
): ScenarioError | undefined {
  if (autoscaler === undefined) return undefined;
  const stem = `${autoscaler.name}-`;
  const taken = nodes.find(
    ({ id }) => id.startsWith(stem) && /^[0-9]+$/.test(id.slice(stem.length)),
  );
  if (taken === undefined) return undefined;
  return { path: ["autoscaler", "name"], message: `there is a node ${taken.id} already` };
}
