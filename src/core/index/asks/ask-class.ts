import type { Order } from "../../base/order.js";
import { askOrder } from "../../policy/ask-order.js";
import { OrderedList } from "../collections/ordered.js";
import type { AskSet, MemberEntry, QueueEntry } from "../entries.js";
import { leaveWaitLists, type WaitEntry, type Waiter } from "../waiting/wait-list.js";

/** A scheduling stage: reserved asks, placeholder replacements or ordinary placements. */
export type Stage = "claim" | "replacement" | "placement";

/** Whether an eligibility names a stage. */
export function isStage(eligibility: string): eligibility is Stage {
  return eligibility === "claim" || eligibility === "replacement" || eligibility === "placement";
}

/**
 * An ask class: the ask sets of one leaf that fail for the same reasons. Only the first is tried,
 * and if it fails they all wait.
 */
export class AskClass implements Waiter {
  readonly waitEntries: WaitEntry[] = [];
  readonly askSets: OrderedList<AskSet>;

  /** @param owner its active list */
  constructor(
    readonly key: string,
    private readonly order: Order<AskSet>,
    private readonly owner: ClassOwner,
  ) {
    this.askSets = new OrderedList(order);
  }

  /** Adds an ask set. */
  add(askSet: AskSet): void {
    const isLater = this.isLater(askSet);
    if (!isLater) this.leave();
    this.askSets.insert(askSet);
    if (!isLater) this.enter();
  }

  /** Removes an ask set. Its sort keys must be unchanged since it was added. */
  remove(askSet: AskSet): void {
    const isLater = this.isLater(askSet);
    if (!isLater) this.leave();
    this.askSets.remove(askSet);
    if (!isLater) this.enter();
  }

  enter(): void {
    if (this.isListed()) this.owner.list(this);
  }

  /** Removes the class from its active list. */
  leave(): void {
    if (this.isListed()) this.owner.unlist(this);
  }

  private isListed(): boolean {
    return this.waitEntries.length === 0 && this.askSets.size > 0;
  }

  /** A class is sorted by its first ask set, so it must be unlisted before that changes. */
  private isLater(askSet: AskSet): boolean {
    const { first } = this.askSets;
    return first !== undefined && first !== askSet && this.order(first, askSet) < 0;
  }
}

/** A list of ask classes, sorted by their first ask sets. */
interface ClassOwner {
  list(askClass: AskClass): void;
  unlist(askClass: AskClass): void;
}

/** The active list of one stage in a queue's subtree. */
export class ActiveList implements ClassOwner {
  /** In a leaf: the classes that are on no wait list. */
  readonly askClasses: OrderedList<AskClass>;
  /** In a parent: the children with active classes. */
  readonly below = new Set<QueueEntry>();

  /** @param note called when the list may have become empty or non-empty */
  constructor(
    order: Order<AskSet>,
    private readonly note: () => void,
  ) {
    this.askClasses = new OrderedList(byFirst(order));
  }

  list(askClass: AskClass): void {
    this.askClasses.insert(askClass);
    if (this.askClasses.size === 1) this.note();
  }

  unlist(askClass: AskClass): void {
    this.askClasses.remove(askClass);
    if (this.askClasses.size === 0) this.note();
  }
}

/**
 * A leaf's unstarted gangs. Because of head-of-line blocking, they are checked in order and wait
 * together. Source: S-23.
 */
export class StartGate implements Waiter, ClassOwner {
  readonly waitEntries: WaitEntry[] = [];
  readonly askClasses: OrderedList<AskClass>;
  /** Whether the gangs should be checked again. */
  isOpen = false;

  /** @param note  called when it opens or closes */
  constructor(
    order: Order<AskSet>,
    private readonly note: () => void,
  ) {
    this.askClasses = new OrderedList(byFirst(order));
  }

  list(askClass: AskClass): void {
    this.askClasses.insert(askClass);
    this.requeue();
  }

  unlist(askClass: AskClass): void {
    this.askClasses.remove(askClass);
    this.requeue();
  }

  enter(): void {
    this.isOpen = this.askClasses.size > 0;
    this.note();
  }

  /** Deactivates the gangs before they join wait lists. */
  close(): void {
    this.isOpen = false;
    this.note();
  }

  /** Adding or removing a gang may change which gangs are blocked. */
  private requeue(): void {
    leaveWaitLists(this);
    this.enter();
  }
}

/** Propagates a change of activity to the ancestors. */
export function markActive(queue: QueueEntry, stage: Stage): void {
  const { parent } = queue;
  if (parent === null) return;
  const { below } = parent[stage];
  const has = hasActiveAsks(queue, stage);
  if (has === below.has(queue)) return;
  if (has) below.add(queue);
  else below.delete(queue);
  markActive(parent, stage);
}

/** Whether there is anything to try at a queue or below it. */
function hasActiveAsks(queue: QueueEntry, stage: Stage): boolean {
  const { askClasses, below } = queue[stage];
  return askClasses.size > 0 || below.size > 0 || (stage === "placement" && queue.gate.isOpen);
}

function byFirst(order: Order<AskSet>): Order<AskClass> {
  return (a, b) => {
    const [first, other] = [a.askSets.first, b.askSets.first];
    return first === undefined || other === undefined ? 0 : order(first, other);
  };
}

/** The asks of a class in order. Merging is deferred until the second is needed. */
export function* asksOf({ askSets }: AskClass): Generator<MemberEntry> {
  const first = askSets.first?.asks.first;
  if (first === undefined) return;
  yield first;
  const all = [...askSets].flatMap(({ asks }) => [...asks]);
  if (askSets.size > 1) all.sort((a, b) => askOrder(a.shape, b.shape));
  yield* all.slice(1);
}
