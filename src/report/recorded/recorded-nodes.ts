import type { Millis } from "../../core/base/time.js";
import {
  amountOf,
  type Quantity,
  type Resources,
  type ResourceType,
} from "../../core/model/resources/resources.js";
import { Meter } from "../../sim/run/meter.js";
import type { NodeTimes } from "../page/node-times.js";

/** The nodes of a recording and the usage of their capacity. */
export class RecordedNodes {
  readonly meter = new Meter();
  /** The peak number of nodes. */
  most = 0;
  /** The peak total capacity. */
  capacity: Quantity = 0;
  private readonly capacities = new Map<string, Quantity>();
  private all: Quantity = 0;

  constructor(
    private readonly world: { readonly now: Millis },
    private readonly resource: ResourceType,
    private readonly times: NodeTimes,
  ) {}

  /** Adds or resizes a node. */
  set(id: string, resources: Resources): void {
    const capacity = amountOf(resources, this.resource);
    this.times.come(id, capacity, this.world.now);
    this.grow(capacity - (this.capacities.get(id) ?? 0));
    this.capacities.set(id, capacity);
    this.most = Math.max(this.most, this.capacities.size);
  }

  remove(id: string): void {
    this.times.go(id, this.world.now);
    this.grow(-(this.capacities.get(id) ?? 0));
    this.capacities.delete(id);
  }

  take(_: string, size: Resources): void {
    this.meter.hold(amountOf(size, this.resource), this.world.now);
  }

  free(_: string, size: Resources): void {
    this.meter.hold(-amountOf(size, this.resource), this.world.now);
  }

  private grow(by: Quantity): void {
    this.meter.addCapacity(by, this.world.now);
    this.all += by;
    this.capacity = Math.max(this.capacity, this.all);
  }
}
