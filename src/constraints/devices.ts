import type { AskedMember, Site } from "../core/contract/host.js";
import type { Quantity, ResourceType } from "../core/model/resources/resources.js";
import { amountOf } from "../core/model/resources/resources.js";

/** The amount that represents one whole device. */
const device = 1000;

/** After so many dead ends, members that have not been arranged are taken not to fit. */
const maxSteps = 200;

/**
 * The devices of one node, derived from its members. A running member stays on the devices that the
 * state records for it. Tentative members have none yet, and are arranged together.
 */
export class Devices {
  private readonly left: Quantity[];
  private readonly unassigned: AskedMember[] = [];

  constructor(
    private readonly type: ResourceType,
    { total, members }: Site,
    without?: AskedMember,
  ) {
    this.left = new Array<Quantity>(Math.floor(amountOf(total, type) / device)).fill(device);
    const outdated: AskedMember[] = [];
    for (const member of members) {
      const wanted = this.wantedBy(member);
      if (wanted === 0 || member === without) continue;
      const own = member.devices?.[type];
      // A resize of the member or of the node may have outdated its devices.
      if (own?.length === Math.ceil(wanted / device) && own.every((at) => at < this.left.length))
        this.add(own, wanted, -1);
      else (own === undefined ? this.unassigned : outdated).push(member);
    }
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

  /** For each size, the members that are at least as large need a slot of that size each. */
  private hasSlotsFor(largestFirst: readonly AskedMember[]): boolean {
    return largestFirst.every((member, i) => {
      const size = Math.min(device, this.wantedBy(member));
      return i < this.left.reduce((slots, free) => slots + Math.max(0, Math.floor(free / size)), 0);
    });
  }

  /** Whole devices or, for a fraction, one device of each fill level, the fullest first. */
  private choicesFor(member: AskedMember): (readonly number[])[] {
    const { left } = this;
    const wanted = this.wantedBy(member);
    if (wanted < device) {
      const levels = [...new Set(left)].filter((free) => free >= wanted);
      return levels.sort((a, b) => a - b).map((free) => [left.indexOf(free)]);
    }
    const count = Math.ceil(wanted / device);
    const whole = [...left.keys()].filter((at) => left[at] === device);
    return whole.length < count ? [] : [whole.slice(0, count)];
  }

  private wantedBy({ resources }: AskedMember): Quantity {
    return amountOf(resources, this.type);
  }

  private add(devices: readonly number[], wanted: Quantity, sign: 1 | -1): void {
    for (const at of devices)
      this.left[at] = (this.left[at] ?? 0) + sign * Math.min(device, wanted);
  }
}
