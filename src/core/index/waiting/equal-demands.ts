import type { AskClass } from "../asks/ask-class.js";
import {
  leaveWaitLists,
  type WaitEntry,
  type Waiter,
  WaitList,
  type WaitOrder,
} from "./wait-list.js";

/**
 * The ask classes of all leaves that lack node capacity for equal demands. They wait as one, so an
 * event that does not help them costs one check instead of one attempt per leaf.
 */
export class EqualDemands extends WaitList<AskClass> implements Waiter {
  readonly waitEntries: WaitEntry[] = [];
  /** The failures for which it is on a wait list. */
  readonly waitsFor = new Set<string>();

  /** @param key  the key of the demands */
  constructor(
    readonly key: string,
    private readonly owner: EqualDemandGroups,
  ) {
    super();
  }

  enter(): void {
    this.waitsFor.clear();
    this.owner.woken.add(this);
  }

  override leave(entry: WaitOrder): void {
    super.leave(entry);
    if (this.first !== undefined) return;
    leaveWaitLists(this);
    this.owner.woken.delete(this);
    this.owner.byKey.delete(this.key);
  }
}

/** The groups of a partition. None of them is empty. */
export class EqualDemandGroups {
  readonly byKey = new Map<string, EqualDemands>();
  /** Those that an event may have helped. */
  readonly woken = new Set<EqualDemands>();

  /** Adds a class to the group of its demand. */
  join(key: string, askClass: AskClass): EqualDemands {
    const group = this.byKey.get(key) ?? new EqualDemands(key, this);
    this.byKey.set(key, group);
    group.wait(askClass, 0);
    return group;
  }
}
