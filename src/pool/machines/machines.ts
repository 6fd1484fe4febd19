// This file translates between a pool's machines, as users describe them, and the scheduler's
// nodes. It has no state.

import { optional } from "../../core/base/optional.js";
import type { NodeAction, NodeRequest } from "../../core/contract/input.js";
import { availableOn, type Node } from "../../core/model/node/node.js";
import { findWindowsError, keepWindows, type NodeWindow } from "../../core/model/node/window.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { sumOf } from "../../core/model/resources/amounts.js";
import {
  amountOf,
  isSame,
  noResources,
  type Resources,
  resourcesOf,
} from "../../core/model/resources/resources.js";
import { checkOption, isRecord, isStringRecord } from "../../host/option-checks.js";
import type { Warnings } from "../../protocol/warnings.js";
import { canonicalJson } from "../../query/canonical.js";
import { type Amounts, decodeAmounts, encodeAmounts } from "../amounts.js";

/** A machine that runs members. */
export interface Machine {
  /** The machine's name, which is unique in its pool. */
  readonly name: string;
  /** Its allocatable resources, such as `{ vcore: 8, memory: "32Gi" }`. */
  readonly capacity: Amounts;
  /**
   * Labels for a job's `selector` and `topology`, such as `{ rack: "r1" }`. If this is absent, a
   * known machine keeps its labels, and a new one has none.
   */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * The times in which the machine is closed or booked, in ms since 1970. If this is absent, a
   * known machine keeps its windows, and a new one has none. `[]` removes them all.
   */
  readonly windows?: readonly NodeWindow[];
}

/** Total and free resources, in cores, bytes or units. */
export interface Room {
  /** All resources, whether in use or not, in cores, bytes or units. */
  readonly total: Readonly<Record<string, number>>;
  /** The resources that are neither in use nor held for a retry, in cores, bytes or units. */
  readonly free: Readonly<Record<string, number>>;
}

/**
 * The resources of a whole pool, and of each machine. The pool's `free` counts only open machines.
 */
export interface Capacity extends Room {
  /**
   * The machines in name order. `isOpen` is false if one takes no new members, as after a drain.
   */
  readonly machines: readonly (Room & { readonly name: string; readonly isOpen: boolean })[];
}

/** A validated machine. */
export interface MachineSpec {
  readonly name: string;
  readonly total: Resources;
  readonly labels: Machine["labels"];
  readonly windows: Machine["windows"];
}

const machineKeys = { name: true, capacity: true, labels: true, windows: true } as const;
const windowKeys = { startAt: true, endAt: true, queues: true, evict: true } as const;

/** Validates a machine. Throws a RangeError that names the field. */
export function decodeMachine(machine: Machine, warnings: Warnings): MachineSpec {
  checkOption(isRecord(machine), "a machine", "{ name, capacity }", machine);
  warnings.checkOptions("machine", machine, machineKeys);
  const { name, capacity, labels, windows } = machine;
  const isName = typeof name === "string" && name !== "";
  checkOption(isName, "a machine's name", "a non-empty string", name);
  const subject = `machine ${JSON.stringify(name)}`;
  const areLabels = labels === undefined || isStringRecord(labels);
  checkOption(areLabels, `${subject}: labels`, "an object of strings", labels);
  const total = decodeAmounts(capacity, `${subject}: capacity`);
  const error = windows === undefined ? undefined : findWindowsError(windows);
  if (error !== undefined) throw new RangeError(`${subject}: ${error}`);
  for (const window of windows ?? []) warnings.checkOptions("window", window, windowKeys);
  // With the time 0, no window is dropped as past. An empty list must stay one, because it removes
  // the windows of a known machine.
  const copied = windows && (keepWindows(windows, 0) ?? []);
  return { name, total, labels: labels && { ...labels }, windows: copied };
}

/** Validates the machines of a pool. */
export function decodeMachines(machines: readonly Machine[], warnings: Warnings): MachineSpec[] {
  checkOption(Array.isArray(machines), "machines", "an array", machines);
  const names = new Set<string>();
  return machines.map((machine) => {
    const spec = decodeMachine(machine, warnings);
    checkOption(!names.has(spec.name), "a machine's name", "unique", spec.name);
    names.add(spec.name);
    return spec;
  });
}

/** The request that creates the machine's node. */
export function createNode({ name, total, labels, windows }: MachineSpec): NodeRequest {
  const fields = { schedulableResource: total, ...optional("attributes", labels) };
  return { ...nodeRequest(name, "CREATE"), ...fields, ...optional("windows", windows) };
}

/**
 * The request that creates or updates the machine's node; none if the node is up to date.
 *
 * @param known  the machine's present node, if it has one
 */
export function register(machine: MachineSpec, known: Node | undefined): NodeRequest[] {
  if (known === undefined) return [createNode(machine)];
  const { total, labels, windows } = machine;
  const hasLabels = !labels || canonicalJson(labels) === canonicalJson(known.attributes);
  const hasWindows = !windows || canonicalJson(windows) === canonicalJson(known.windows ?? []);
  if (hasLabels && hasWindows && isSame(known.total, total)) return [];
  return [{ ...createNode(machine), action: "UPDATE" }];
}

/** A request that applies `action` to a machine's node. */
export function nodeRequest(nodeID: string, action: NodeAction): NodeRequest {
  return { kind: "node", nodeID, action };
}

/** Sums up the total and free resources of the nodes. */
export function capacityOf(partition: Partition | undefined): Capacity {
  const sorted = [...(partition?.nodes.rows() ?? [])].sort((a, b) => (a.id < b.id ? -1 : 1));
  const held = new Map<string, Resources>();
  for (const app of partition?.applications.rows() ?? []) {
    for (const { nodeID, resources } of app.held ?? [])
      held.set(nodeID, sumOf([resources, held.get(nodeID) ?? noResources]));
  }
  const freeOn = (node: Node): Resources => {
    const taken = held.get(node.id) ?? noResources;
    const available = Object.entries(availableOn(node));
    return resourcesOf(
      available.map(([type, amount]) => [
        type,
        // Subtract the held places only down to 0. An overcommitted node keeps its negative amount.
        amount - Math.min(amountOf(taken, type), Math.max(amount, 0)),
      ]),
    );
  };
  const open = sorted.filter((node) => node.schedulable);
  return {
    ...totalAndFree(sumOf(sorted.map(({ total }) => total)), sumOf(open.map(freeOn))),
    machines: sorted.map((node) => ({
      name: node.id,
      isOpen: node.schedulable,
      ...totalAndFree(node.total, freeOn(node)),
    })),
  };
}

/** Converts amounts to the user's units. An exhausted resource is listed as 0, and not omitted. */
function totalAndFree(total: Resources, free: Resources): Room {
  const none = Object.fromEntries(Object.keys(total).map((type) => [type, 0]));
  return { total: encodeAmounts(total), free: { ...none, ...encodeAmounts(free) } };
}
