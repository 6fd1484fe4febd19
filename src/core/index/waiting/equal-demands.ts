import type { AskClass } from "../asks/ask-class.js";
import type { QueueEntry } from "../entries.js";
import { leaveWaitLists, neverRequeue, type WaitEntry, type Waiter } from "./wait-list.js";

/** A class that waits with equal demands. */
export interface GroupedClass extends WaitEntry<AskClass> {
  readonly leaf: QueueEntry;
}

/**
 * The ask classes of all leaves that lack node capacity for equal demands. They wait as one, so an
 * event that does not help them costs one check instead of one attempt per leaf.
 */
export class EqualDemands implements Waiter {
  readonly waitEntries: WaitEntry[] = [];
  /** The failures for which it is on a wait list. */
  readonly waitsFor = new Set<string>();
  readonly classes = new Set<GroupedClass>();

  /**
   * @param key  the key of the demands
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

  /** Adds a class. */
  add(askClass: AskClass, leaf: QueueEntry): void {
    const entry: GroupedClass = {
      waitList: this,
      waiter: askClass,
      need: 0,
      size: null,
      requeueHint: neverRequeue,
      arrival: 0,
      leaf,
    };
    this.classes.add(entry);
    askClass.waitEntries.push(entry);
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
