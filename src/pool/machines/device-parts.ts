// A *part* is a fraction of one numbered device, such as `gpu: 0.25`. The scheduler counts it as
// that amount of the resource, so quotas, shares and usage need no rule of their own. But a
// machine's total cannot tell whether the free amount lies on one device. This file decides that.

import { Devices } from "../../constraints/devices.js";
import type { AskedMember, Site, Sites } from "../../core/contract/host.js";
import { allowsParts } from "../../core/model/application/tag-names.js";
import { amountOf, type Resources } from "../../core/model/resources/resources.js";

/** The resources of which these amounts are a part. */
export function partTypesOf(resources: Resources): string[] {
  return Object.keys(resources).filter((type) => !Number.isInteger(resources[type]));
}

/**
 * The results of `findDevices` on machines without marks. A site gets a new list of members whenever
 * they change. Parts such as 0.3 leave a rest on each device, so every attempt asks every machine.
 */
const answers = new WeakMap<Site["members"], Map<string, readonly number[] | undefined>>();

/**
 * The devices that a member would get on a machine: the fullest one for a part, and empty ones for
 * whole devices. Undefined if it does not fit.
 *
 * @param ranksOf  by index: a lower rank is chosen first, and Infinity never
 */
export function findDevices(
  type: string,
  member: AskedMember,
  site: Site,
  ranksOf: (member: AskedMember) => ReadonlyMap<number, number>,
): readonly number[] | undefined {
  const find = (): readonly number[] | undefined =>
    new Devices(type, site, member, { size: 1, ranksOf }).findFor(member);
  if (ranksOf(member).size > 0 || site.members.includes(member)) return find();
  const question = `${amountOf(member.resources, type)} of ${amountOf(site.total, type)} ${type}`;
  return answers
    .getOrInsertComputed(site.members, () => new Map())
    .getOrInsertComputed(question, find);
}

/**
 * How full a device is, from 0 to 1. Parts that are placed in the same call have no device yet, and
 * count for each one.
 */
export function fillOf(type: string, index: number, { members }: Site): number {
  const used = members
    .filter(({ devices }) => devices?.[type]?.includes(index) ?? true)
    .reduce((sum, { resources }) => sum + (amountOf(resources, type) % 1), 0);
  return Math.min(1, used);
}

/** The progress through one call's list of changed sites. */
interface Reading {
  /** The nodes that have a part. */
  readonly nodes: Set<string>;
  /** How many entries of the list have been read. */
  read: number;
}

/**
 * Tracks whether any node has a part. Until one does, whole devices can be placed by counting,
 * which lets the scheduler keep its answers between calls.
 */
export class PartTracker {
  /** By `Sites.changed`, because forecasts advance copies of the state between the pool's calls. */
  private readonly readings = new WeakMap<readonly Site[], Reading>();
  /** Until an ask or a node has had a part, no change of a node can have brought one. */
  private hasSeenParts = false;

  /** Whether an ask has parts, or may meet some on a node. */
  meetsParts({ tags }: AskedMember, sites: Sites): boolean {
    if (allowsParts(tags)) {
      this.hasSeenParts = true;
      return true;
    }
    const reading = this.readings.getOrInsertComputed(sites.changed, () => this.begin(sites));
    this.catchUp(reading, sites.changed);
    return reading.nodes.size > 0;
  }

  /** Continues the reading of the previous call, or else reads all nodes. */
  private begin(sites: Sites): Reading {
    const { changedBefore = [] } = sites;
    const before = this.readings.get(changedBefore);
    const nodes = before?.nodes ?? new Set<string>();
    if (before === undefined) readSites(nodes, sites.all);
    else this.catchUp(before, changedBefore);
    this.hasSeenParts ||= nodes.size > 0;
    return { nodes, read: 0 };
  }

  private catchUp(reading: Reading, changed: readonly Site[]): void {
    if (this.hasSeenParts) readSites(reading.nodes, changed.slice(reading.read));
    reading.read = changed.length;
  }
}

function readSites(nodes: Set<string>, sites: Iterable<Site>): void {
  for (const { id, members } of sites) {
    if (members.some(({ tags }) => allowsParts(tags))) nodes.add(id);
    else nodes.delete(id);
  }
}
