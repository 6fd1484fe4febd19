import { must } from "../../base/fail.js";
import type { AskClass } from "../asks/ask-class.js";
import type { Demand } from "../asks/demand.js";
import type { QueueEntry } from "../entries.js";
import { leaveWaitLists, neverRequeue, type WaitEntry, type Waiter } from "./wait-list.js";

/** A class that waits with equal demands. Its `need` orders it by size within the group. */
export interface GroupedClass extends WaitEntry<AskClass> {
  readonly leaf: QueueEntry;
  /** The key of its demand, and the flavor if that is a variant. */
  readonly key: string;
  readonly flavor: string | undefined;
}

/** The group of a demand, and its `need` there. */
export interface GroupPosition {
  readonly key: string;
  readonly need: number;
}

/** Amounts are rounded down to less than this many units, where a unit is a power of two. */
const maxUnits = 16;

/**
 * Jobs often differ only in their memory. Demands share a group if they are equal except for their
 * largest amount, and that differs by less than an eighth: 64 GiB waits with 70 GiB, but not with
 * 72 GiB. What rules out the smallest demand of a group then rules out all.
 */
export function positionBySize({ app, asks, sizes: [size, other], key }: Demand): GroupPosition {
  if (size === undefined || other !== undefined || app.gangState?.topologyKey)
    return { key, need: 0 };
  const need = Math.max(...size.amounts);
  let unit = 1;
  while (need >= unit * maxUnits) unit *= 2;
  const varying = size.amounts.indexOf(need);
  const amounts = size.amounts.map((each, i) => (i === varying ? each - (each % unit) : each));
  return { key: `${asks.length} ${varying} ${size.types} ${amounts}`, need };
}

/**
 * The ask classes of all leaves that lack node capacity for equal or similar demands. They wait as
 * one, so an event that does not help them costs one check instead of one attempt per leaf.
 */
export class EqualDemands implements Waiter {
  readonly waitEntries: WaitEntry[] = [];
  /** The failures for which it is on a wait list, each with the least `need` that failed so. */
  readonly waitsFor = new Map<string, number>();
  readonly classes = new Set<GroupedClass>();

  /**
   * @param key  the key of its `GroupPosition`
   * @param filter  the cache key of the node filter of their main members; undefined: any filter
   */
  constructor(
    readonly key: string,
    readonly filter: string | undefined,
    private readonly owner: EqualDemandGroups,
  ) {}

  enter(): void {
    this.waitsFor.clear();
    this.owner.woken.add(this);
  }

  /** Adds the class of a demand. */
  add(askClass: AskClass, { app, key, flavor }: Demand, need: number): void {
    const entry: GroupedClass = {
      waitList: this,
      waiter: askClass,
      need,
      size: null,
      requeueHint: neverRequeue,
      arrival: 0,
      leaf: app.queue,
      key,
      flavor,
    };
    this.classes.add(entry);
    askClass.waitEntries.push(entry);
  }

  /** The class with the smallest demand, and whether all demands are equal to that. */
  compareSizes(): { readonly smallest: GroupedClass; readonly isUniform: boolean } {
    const [first] = this.classes;
    let smallest = must(first, "a group has a class");
    let isUniform = true;
    for (const each of this.classes) {
      isUniform &&= each.key === smallest.key;
      if (each.need < smallest.need) smallest = each;
    }
    return { smallest, isUniform };
  }

  /** Removes a class. The group ends with the last one. */
  leave(entry: GroupedClass): void {
    this.classes.delete(entry);
    if (this.classes.size > 0) return;
    leaveWaitLists(this);
    this.owner.woken.delete(this);
    this.owner.byKey.delete(nameOf(this.key, this.filter));
  }
}

/** The groups of a partition. None of them is empty. */
export class EqualDemandGroups {
  readonly byKey = new Map<string, EqualDemands>();
  /** Those that an event may have helped. */
  readonly woken = new Set<EqualDemands>();

  /** The group of a demand, to which the caller adds a class. */
  groupOf(key: string, filter: string | undefined): EqualDemands {
    const name = nameOf(key, filter);
    const group = this.byKey.get(name) ?? new EqualDemands(key, filter, this);
    this.byKey.set(name, group);
    return group;
  }
}

function nameOf(key: string, filter: string | undefined): string {
  return filter === undefined ? key : `${key}\n${filter}`;
}
