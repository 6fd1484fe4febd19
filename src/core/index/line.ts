import type { Order } from "../base/order.js";
import { askOrder } from "../policy/ask-order.js";
import { leaveDoors, type Stay, type Waiter } from "./door.js";
import type { Bundle, MemberEntry, QueueEntry } from "./entries.js";
import { OrderedList } from "./ordered.js";

/** A scheduling stage: reserved asks, placeholder replacements or ordinary placements. */
export type Way = "claim" | "takeover" | "placement";

/** Whether an eligibility names a stage. */
export function isWay(course: string): course is Way {
  return course === "claim" || course === "takeover" || course === "placement";
}

/**
 * An ask class: the ask sets of one leaf that fail for the same reasons. Only the first is tried,
 * and if it fails they all wait.
 */
export class Line implements Waiter {
  readonly stays: Stay[] = [];
  readonly bundles: OrderedList<Bundle>;

  /** @param home its active list */
  constructor(
    readonly key: string,
    private readonly order: Order<Bundle>,
    private readonly home: Home,
  ) {
    this.bundles = new OrderedList(order);
  }

  /** Adds an ask set. */
  join(bundle: Bundle): void {
    const isLater = this.isLater(bundle);
    if (!isLater) this.leave();
    this.bundles.insert(bundle);
    if (!isLater) this.enter();
  }

  /** Removes an ask set. Its sort keys must be unchanged since it was added. */
  part(bundle: Bundle): void {
    const isLater = this.isLater(bundle);
    if (!isLater) this.leave();
    this.bundles.remove(bundle);
    if (!isLater) this.enter();
  }

  enter(): void {
    if (this.isListed()) this.home.list(this);
  }

  /** Removes the class from its active list. */
  leave(): void {
    if (this.isListed()) this.home.strike(this);
  }

  private isListed(): boolean {
    return this.stays.length === 0 && this.bundles.size > 0;
  }

  /** A class is sorted by its first ask set, so it must be unlisted before that changes. */
  private isLater(bundle: Bundle): boolean {
    const { first } = this.bundles;
    return first !== undefined && first !== bundle && this.order(first, bundle) < 0;
  }
}

/** A list of ask classes, sorted by their first ask sets. */
interface Home {
  list(line: Line): void;
  strike(line: Line): void;
}

/** The active list of one stage in a queue's subtree. */
export class Work implements Home {
  /** In a leaf: the classes that are on no wait list. */
  readonly lines: OrderedList<Line>;
  /** In a parent: the children with active classes. */
  readonly below = new Set<QueueEntry>();

  /** @param note called when the list may have become empty or non-empty */
  constructor(
    order: Order<Bundle>,
    private readonly note: () => void,
  ) {
    this.lines = new OrderedList(byFirst(order));
  }

  list(line: Line): void {
    this.lines.insert(line);
    if (this.lines.size === 1) this.note();
  }

  strike(line: Line): void {
    this.lines.remove(line);
    if (this.lines.size === 0) this.note();
  }
}

/**
 * A leaf's unstarted gangs. Because of head-of-line blocking, they are checked in order and wait
 * together. Source: S-23.
 */
export class Gate implements Waiter, Home {
  readonly stays: Stay[] = [];
  readonly lines: OrderedList<Line>;
  /** Whether the gangs should be checked again. */
  isOpen = false;

  /** @param note  called when it opens or closes */
  constructor(
    order: Order<Bundle>,
    private readonly note: () => void,
  ) {
    this.lines = new OrderedList(byFirst(order));
  }

  list(line: Line): void {
    this.lines.insert(line);
    this.goOn();
  }

  strike(line: Line): void {
    this.lines.remove(line);
    this.goOn();
  }

  enter(): void {
    this.isOpen = this.lines.size > 0;
    this.note();
  }

  /** Deactivates the gangs before they join wait lists. */
  close(): void {
    this.isOpen = false;
    this.note();
  }

  /** Adding or removing a gang may change which gangs are blocked. */
  private goOn(): void {
    leaveDoors(this);
    this.enter();
  }
}

/** Propagates a change of activity to the ancestors. */
export function noteWork(queue: QueueEntry, way: Way): void {
  const { parent } = queue;
  if (parent === null) return;
  const { below } = parent[way];
  const has = hasWork(queue, way);
  if (has === below.has(queue)) return;
  if (has) below.add(queue);
  else below.delete(queue);
  noteWork(parent, way);
}

/** Whether there is anything to try at a queue or below it. */
function hasWork(queue: QueueEntry, way: Way): boolean {
  const { lines, below } = queue[way];
  return lines.size > 0 || below.size > 0 || (way === "placement" && queue.gate.isOpen);
}

function byFirst(order: Order<Bundle>): Order<Line> {
  return (a, b) => {
    const [first, other] = [a.bundles.first, b.bundles.first];
    return first === undefined || other === undefined ? 0 : order(first, other);
  };
}

/** The asks of a class in order. Merging is deferred until the second is needed. */
export function* asksOf({ bundles }: Line): Generator<MemberEntry> {
  const first = bundles.first?.asks.first;
  if (first === undefined) return;
  yield first;
  const all = [...bundles].flatMap(({ asks }) => [...asks]);
  if (bundles.size > 1) all.sort((a, b) => askOrder(a.shape, b.shape));
  yield* all.slice(1);
}
