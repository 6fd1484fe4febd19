import type { AskedMember } from "../core/contract/host.js";
import { amountOf, type Quantity, type ResourceType } from "../core/model/resources/resources.js";

/** The amount that represents one whole device. */
const device = 1000;

/** An equal amount on each of some devices, by index. */
interface Holding {
  readonly devices: readonly number[];
  readonly each: Quantity;
}

/** The assignment of one node's devices to its allocations. */
export class Devices {
  private readonly left: Quantity[];
  /** By the member's order of arrival. */
  private readonly holdings = new Map<number, Holding>();
  private seen: readonly AskedMember[] = [];

  constructor(
    private readonly type: ResourceType,
    readonly total: Quantity,
  ) {
    this.left = Array.from({ length: Math.floor(total / device) }, () => device);
  }

  /**
   * Follows the node's allocations. Existing ones keep their devices. New ones are assigned before
   * released ones are freed, as they may have been placed first.
   */
  update(members: readonly AskedMember[]): void {
    if (members === this.seen) return;
    this.seen = members;
    const unassigned = members.filter((member) => !this.take(member));
    const there = new Set(members.map(({ arrival }) => arrival));
    for (const arrival of this.holdings.keys()) if (!there.has(arrival)) this.free(arrival);
    for (const member of unassigned) this.take(member);
  }

  /** Whether an amount fits, optionally in place of a placeholder. */
  fit(wanted: Quantity, replaced: AskedMember | undefined): boolean {
    const holding = replaced && this.holdings.get(replaced.arrival);
    if (holding === undefined) return this.find(wanted) !== undefined;
    this.add(holding, 1);
    const found = this.find(wanted);
    this.add(holding, -1);
    return found !== undefined;
  }

  /** Gives a member its devices, unless it has them; false: there are none for it. */
  private take({ arrival, resources }: AskedMember): boolean {
    if (this.holdings.has(arrival)) return true;
    const holding = this.find(amountOf(resources, this.type));
    if (holding === undefined) return false;
    this.holdings.set(arrival, holding);
    this.add(holding, -1);
    return true;
  }

  private free(arrival: number): void {
    const holding = this.holdings.get(arrival);
    if (holding !== undefined) this.add(holding, 1);
    this.holdings.delete(arrival);
  }

  private add({ devices, each }: Holding, sign: 1 | -1): void {
    for (const number of devices) this.left[number] = (this.left[number] ?? 0) + sign * each;
  }

  /** Best fit on one device for a fraction, otherwise whole devices. */
  private find(wanted: Quantity): Holding | undefined {
    if (wanted === 0) return { devices: [], each: 0 };
    if (wanted >= device) return this.findWhole(Math.ceil(wanted / device));
    let found: number | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const [number, left] of this.left.entries()) {
      if (left < wanted || left >= least) continue;
      found = number;
      least = left;
    }
    return found === undefined ? undefined : { devices: [found], each: wanted };
  }

  private findWhole(count: number): Holding | undefined {
    const whole = [...this.left.keys()].filter((number) => this.left[number] === device);
    return whole.length < count ? undefined : { devices: whole.slice(0, count), each: device };
  }
}
