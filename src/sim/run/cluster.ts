import { invariant, must } from "../../core/base/fail.js";
import type { Millis } from "../../core/base/time.js";
import {
  amountOf,
  type Resources,
  type ResourceType,
} from "../../core/model/resources/resources.js";
import type { NodePlan } from "../workload.js";
import { Meter } from "./meter.js";
import { createNode, removeNode } from "./requests.js";
import type { World } from "./world.js";

/** A node of the cluster. */
interface Machine {
  readonly plan: NodePlan;
  /** The number of its pods, and their resources. */
  pods: number;
  readonly used: Map<ResourceType, number>;
  /** Meaningful only while it has no pods. */
  emptySince: Millis;
}

/** The nodes and their usage, counted independently of the scheduler. Throws on overcommit. */
export class Cluster {
  readonly meter = new Meter();
  private readonly machines = new Map<string, Machine>();

  constructor(
    private readonly world: World,
    private readonly resource: ResourceType,
  ) {}

  /** Adds an empty node. */
  add(plan: NodePlan): void {
    this.machines.set(plan.id, { plan, pods: 0, used: new Map(), emptySince: this.world.now });
    this.meter.addCapacity(amountOf(plan.capacity, this.resource), this.world.now);
    this.world.send(createNode(plan));
  }

  /** Removes a node; the caller handles its pods. Returns undefined if it is already gone. */
  remove(nodeID: string): NodePlan | undefined {
    const machine = this.machines.get(nodeID);
    if (machine === undefined) return undefined;
    this.machines.delete(nodeID);
    this.meter.addCapacity(-amountOf(machine.plan.capacity, this.resource), this.world.now);
    this.world.send(removeNode(nodeID));
    return machine.plan;
  }

  /** Counts a pod that was placed on a node. */
  take(nodeID: string, size: Resources): void {
    const machine = must(this.machines.get(nodeID), "a pod is placed on an existing node");
    machine.pods += 1;
    charge(machine, size, 1);
    this.meter.hold(amountOf(size, this.resource), this.world.now);
  }

  /** Frees a pod's resources. Its node may be gone. */
  free(nodeID: string, size: Resources): void {
    this.meter.hold(-amountOf(size, this.resource), this.world.now);
    const machine = this.machines.get(nodeID);
    if (machine === undefined) return;
    machine.pods -= 1;
    charge(machine, size, -1);
    machine.emptySince = this.world.now;
  }

  /** Since when a node has been empty; null if it has pods. */
  emptySince(nodeID: string): Millis | null {
    const machine = this.machines.get(nodeID);
    return machine === undefined || machine.pods > 0 ? null : machine.emptySince;
  }
}

function charge({ plan, used }: Machine, size: Resources, sign: 1 | -1): void {
  for (const type in size) {
    const amount = (used.get(type) ?? 0) + sign * amountOf(size, type);
    used.set(type, amount);
    if (amount > amountOf(plan.capacity, type)) invariant(false, `node ${plan.id} has capacity`);
  }
}
