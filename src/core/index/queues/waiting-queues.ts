import { ascending, type Order } from "../../base/order.js";
import type { QueueState } from "../../model/queue/queue-state.js";
import type { Amounts } from "../../model/resources/amounts.js";
import {
  pendingOrder,
  type QueueStanding,
  queueOrder,
} from "../../policy/queue-order/queue-order.js";
import { OrderedList } from "../collections/ordered.js";
import { firstOfTied, type Peers, tiesInOrder } from "./ties.js";

/** The queue fields that determine its order among siblings. */
export interface WaitingQueue extends QueueStanding {
  readonly path: string;
  readonly state: QueueState;
  /** How many asks are pending below. */
  readonly pendingCount: number;
}

/** Siblings that had equal keys when they were indexed. */
interface IndexedPeers<Q> extends Peers<Q> {
  priority: number;
  share: number;
  waitingSince: number;
  pending: Amounts;
  readonly queues: OrderedList<Q>;
}

/** Fewer changed children than this are always moved one by one. */
const minSortedAgain = 4;

/**
 * A parent's children with pending asks, in scheduling order. Call `note` when a child's key
 * changes. Reindexing is deferred to the next iteration, so repeated changes cost one update.
 * Source.
 */
export class WaitingQueues<Q extends WaitingQueue> {
  /** The children that await reindexing. */
  private readonly moved = new Set<Q>();
  private readonly peersOf = new Map<Q, IndexedPeers<Q>>();
  /** The beginning of the order, and the rest. Both are dropped when the index changes. */
  private resolved: Q[] = [];
  private unresolved: Generator<Q> | undefined;
  private readonly firstKeys: Order<QueueStanding>;
  private readonly keys: Order<QueueStanding>;
  private indexed: OrderedList<IndexedPeers<Q>, QueueStanding>;

  constructor(parent: { readonly prioritySort: boolean }) {
    this.firstKeys = queueOrder(parent);
    this.keys = (a, b) => this.firstKeys(a, b) || pendingOrder(a, b);
    this.indexed = new OrderedList(this.keys);
  }

  /** Marks a child for reindexing. */
  note(queue: Q): void {
    this.moved.add(queue);
  }

  /** Drops a deleted child at once, since the next iteration may be far off. */
  forget(queue: Q): void {
    this.moved.delete(queue);
    this.takeOut(queue, this.peersOf.get(queue));
  }

  /** The children in order. No key may change during the iteration. */
  *[Symbol.iterator](): IterableIterator<Q> {
    for (let i = 0, queue = this.at(0); queue !== undefined; queue = this.at(++i)) yield queue;
  }

  /** The child at a position; start at 0. Ties are resolved only as far as anyone has asked. */
  at(position: number): Q | undefined {
    if (position === 0 && this.moved.size > 0) this.reindexMarked();
    while (this.resolved.length <= position) {
      this.unresolved ??= this.resolve();
      const { done, value } = this.unresolved.next();
      if (done) return undefined;
      this.resolved.push(value);
    }
    return this.resolved[position];
  }

  private *resolve(): Generator<Q> {
    const first = firstOfTied(this.firstTied());
    if (first === undefined) return;
    yield first;
    for (const queue of this.all()) if (queue !== first) yield queue;
  }

  /** The leading children that tie in `firstKeys`. */
  private *firstTied(): Generator<IndexedPeers<Q>> {
    const head = this.indexed.first;
    for (const peers of this.indexed) {
      if (head !== undefined && this.firstKeys(head, peers) !== 0) return;
      yield peers;
    }
  }

  private *all(): Generator<Q> {
    let tied: IndexedPeers<Q>[] = [];
    for (const peers of this.indexed) {
      const [head] = tied;
      if (head !== undefined && this.firstKeys(head, peers) !== 0) {
        const only = tied.length === 1 && head.queues.size === 1 ? head.queues.first : undefined;
        if (only === undefined) yield* tiesInOrder(tied);
        else yield only;
        tied = [];
      }
      tied.push(peers);
    }
    yield* tiesInOrder(tied);
  }

  private reindexMarked(): void {
    if (this.moved.size > minSortedAgain && 2 * this.moved.size > this.indexed.size)
      this.sortAgain();
    for (const queue of this.moved) {
      const peers = this.peersOf.get(queue);
      if (!isCandidate(queue)) this.takeOut(queue, peers);
      else if (peers === undefined) this.putIn(queue);
      else if (this.keys(peers, queue) !== 0) this.move(queue, peers);
    }
    this.moved.clear();
  }

  /**
   * With past usage, time changes every share but hardly the order. Sorting such a list takes about
   * one comparison per child. Children that have or gain peers are left marked.
   */
  private sortAgain(): void {
    const all = [...this.indexed];
    for (const peers of all) {
      const queue = peers.queues.size === 1 ? peers.queues.first : undefined;
      if (queue === undefined || !isCandidate(queue) || !this.moved.delete(queue)) continue;
      copyKeys(queue, peers);
    }
    this.dropOrder();
    this.indexed = new OrderedList(this.keys);
    let last: IndexedPeers<Q> | undefined;
    for (const peers of all.sort(this.keys)) {
      if (last === undefined || this.keys(last, peers) !== 0) {
        this.indexed.insert(peers);
        last = peers;
        continue;
      }
      for (const queue of peers.queues) {
        this.peersOf.delete(queue);
        this.moved.add(queue);
      }
    }
  }

  private takeOut(queue: Q, peers: IndexedPeers<Q> | undefined): void {
    if (peers === undefined) return;
    this.dropOrder();
    peers.queues.remove(queue);
    this.peersOf.delete(queue);
    if (peers.queues.size === 0) this.indexed.remove(peers);
  }

  private putIn(queue: Q): void {
    this.dropOrder();
    const { priority, share, waitingSince, pending } = queue;
    const known = this.indexed.find(queue);
    const queues = known?.queues ?? new OrderedList<Q>(byPath);
    const peers = known ?? { priority, share, waitingSince, pending: [...pending], queues };
    if (known === undefined) this.indexed.insert(peers);
    queues.insert(queue);
    this.peersOf.set(queue, peers);
  }

  /** A child without peers before and after reuses its entry. */
  private move(queue: Q, peers: IndexedPeers<Q>): void {
    if (peers.queues.size > 1 || this.indexed.find(queue) !== undefined) {
      this.takeOut(queue, peers);
      this.putIn(queue);
      return;
    }
    this.dropOrder();
    this.indexed.remove(peers);
    copyKeys(queue, peers);
    this.indexed.insert(peers);
  }

  private dropOrder(): void {
    if (this.unresolved === undefined) return;
    this.unresolved = undefined;
    this.resolved = [];
  }
}

function copyKeys<Q>(queue: QueueStanding, peers: IndexedPeers<Q>): void {
  peers.priority = queue.priority;
  peers.share = queue.share;
  peers.waitingSince = queue.waitingSince;
  peers.pending = queue.pending.slice();
}

/** Source. */
function isCandidate({ state, pendingCount }: WaitingQueue): boolean {
  return state !== "Stopped" && pendingCount > 0;
}

const byPath: Order<WaitingQueue> = ascending((queue) => queue.path);
