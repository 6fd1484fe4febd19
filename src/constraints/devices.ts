import type { AskedMember, Site } from "../core/contract/host.js";
import type { Quantity, ResourceType } from "../core/model/resources/resources.js";
import { amountOf } from "../core/model/resources/resources.js";

interface DeviceOptions {
  /** The amount that represents one whole device. Default 1000. */
  readonly size?: Quantity;
  /** By index: a member gets a device of a lower rank first, and one of Infinity never. Default 0. */
  readonly ranksOf?: (member: AskedMember) => ReadonlyMap<number, number>;
}

/** After so many dead ends, members that have not been arranged are taken not to fit. */
const maxSteps = 200;

/**
 * The devices of one node, derived from its members. A running member stays on the devices that the
 * state records for it. Tentative members have none yet, and are arranged together.
 */
export class Devices {
  private readonly size: Quantity;
  private readonly ranksOf: DeviceOptions["ranksOf"];
  private readonly left: Quantity[];
  private readonly unassigned: AskedMember[] = [];

  constructor(
    private readonly type: ResourceType,
    { total, members }: Site,
    without?: AskedMember,
    { size = 1000, ranksOf }: DeviceOptions = {},
  ) {
    this.size = size;
    this.ranksOf = ranksOf;
    this.left = new Array<Quantity>(Math.floor(amountOf(total, type) / size)).fill(size);
    const outdated: AskedMember[] = [];
    for (const member of members) {
      const wanted = this.wantedBy(member);
      if (wanted === 0 || member === without) continue;
      const own = member.devices?.[type];
      // A resize of the member or of the node may have outdated its devices.
      if (own?.length === Math.ceil(wanted / size) && own.every((at) => at < this.left.length))
        this.add(own, wanted, -1);
      else (own === undefined ? this.unassigned : outdated).push(member);
    }
    // These members choose last, so that they take no device on which another member stays.
    for (const member of outdated)
      this.add(this.choicesFor(member)[0] ?? [], this.wantedBy(member), -1);
  }

  /** The devices for one more member that leave enough for the tentative ones; undefined: none. */
  findFor(member: AskedMember): readonly number[] | undefined {
    const open = [...this.unassigned, member].sort((a, b) => this.wantedBy(b) - this.wantedBy(a));
    if (!this.hasSlotsFor(open)) return undefined;
    let steps = 0;
    const arrange = (at: number): (readonly number[])[] | undefined => {
      const next = open[at];
      if (next === undefined) return [];
      for (const choice of this.choicesFor(next)) {
        this.add(choice, this.wantedBy(next), -1);
        const rest = arrange(at + 1);
        this.add(choice, this.wantedBy(next), 1);
        if (rest !== undefined) return [choice, ...rest];
        if (++steps > maxSteps) break;
      }
      return undefined;
    };
    return arrange(0)?.[open.indexOf(member)];
  }

  /**
   * A quick test that saves a hopeless search: for each size, the members that are at least as
   * large need a slot of that size each.
   */
  private hasSlotsFor(largestFirst: readonly AskedMember[]): boolean {
    return largestFirst.every((member, i) => {
      const size = Math.min(this.size, this.wantedBy(member));
      return i < this.left.reduce((slots, free) => slots + Math.max(0, Math.floor(free / size)), 0);
    });
  }

  /**
   * Lists the choices of a member: whole devices or, for a fraction, single ones, by rank and the
   * fullest first. One device of each rank and fill level is enough, because those fit the same
   * members.
   */
  private choicesFor(member: AskedMember): (readonly number[])[] {
    const { left, size } = this;
    const wanted = this.wantedBy(member);
    const ranks = this.ranksOf?.(member);
    const rankOf = (at: number): number => ranks?.get(at) ?? 0;
    const order = (a: number, b: number): number =>
      rankOf(a) - rankOf(b) || (left[a] ?? 0) - (left[b] ?? 0);
    const open = [...left.keys()]
      .filter((at) => (left[at] ?? 0) >= Math.min(wanted, size) && rankOf(at) < Infinity)
      .sort(order);
    if (wanted < size)
      return open.filter((at, i) => i === 0 || order(at, open[i - 1] ?? 0) > 0).map((at) => [at]);
    const count = Math.ceil(wanted / size);
    return open.length < count ? [] : [open.slice(0, count)];
  }

  private wantedBy({ resources }: AskedMember): Quantity {
    return amountOf(resources, this.type);
  }

  private add(devices: readonly number[], wanted: Quantity, sign: 1 | -1): void {
    for (const at of devices)
      this.left[at] = (this.left[at] ?? 0) + sign * Math.min(this.size, wanted);
  }
}
