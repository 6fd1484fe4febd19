// A mutable sorted list for large collections that change often, such as the pending jobs of a
// queue. In one flat array, each insert or removal would move thousands of items. So the items are
// kept in consecutive sorted arrays, called *chunks*, of at most 512 by default. An operation first
// finds the chunk by binary search, and then searches or changes only that chunk. A chunk that
// grows too large is split in half, and one that becomes empty is dropped.
//
// For example, with chunks of at most 3, inserting 4 into [1 3 5] [7 9] gives [1 3] [4 5] [7 9].
//
// The list can also search by a *measure*, a number that is unrelated to its order, such as a job's
// run time. Each chunk caches its item with the lowest measure, so such a search skips whole
// chunks.

import { invariant } from "./fail.js";
import type { Order } from "./order.js";

/**
 * A sorted list of items of type `T`. `Keys` is the part of an item that the order reads, and must
 * not change while the item is listed. Two values *tie* if the order returns 0 for them.
 */
export class OrderedList<T extends Keys, Keys = T> {
  private readonly order: Order<Keys>;
  /** No chunk is empty. */
  private readonly chunks: T[][] = [];
  private count = 0;
  /** Counts inserts and removals, so that the iterator can detect a change. */
  private changes = 0;
  /**
   * The index within its chunk at which the last operation ended. The next search tries it first.
   */
  private hint = 0;
  /**
   * By chunk and measure, the first item with the lowest value. Null until the first such search.
   */
  private leastByChunk: Map<T[], WeakMap<(item: T) => number, T>> | null = null;

  /**
   * @param order  total: no two items of the list ever tie
   * @param largestChunk  the most items in a chunk. Small chunks make changes in the middle
   *   cheaper, and `findAtMost` and `findLeast` slower
   */
  constructor(
    order: Order<Keys>,
    private readonly largestChunk = 512,
  ) {
    this.order = order;
  }

  get size(): number {
    return this.count;
  }

  get first(): T | undefined {
    return this.chunks[0]?.[0];
  }

  find(keys: Keys): T | undefined {
    const chunk = this.chunks[this.chunkIndexOf(keys)] ?? [];
    const found = chunk[this.indexIn(chunk, keys)];
    return this.ties(found, keys) ? found : undefined;
  }

  /** The first item after these keys. Unlike an iterator, this allows changes between two calls. */
  after(keys: Keys): T | undefined {
    const chunkIndex = this.chunkIndexOf(keys);
    const chunk = this.chunks[chunkIndex] ?? [];
    // A caller that steps through the list passes the previous result, at which the hint points.
    if (chunk[this.hint] !== keys) this.hint = this.indexIn(chunk, keys);
    if (chunk[this.hint] === keys || this.ties(chunk[this.hint], keys)) this.hint += 1;
    return chunk[this.hint] ?? this.chunks[chunkIndex + 1]?.[0];
  }

  /**
   * The first item whose measure is at most `bound`; undefined if there is none. The measure of an
   * item must never change, because the lowest of each chunk is cached.
   */
  findAtMost(measure: (item: T) => number, bound: number): T | undefined {
    const chunk = this.chunks.find((each) => measure(this.leastIn(each, measure)) <= bound);
    return chunk?.find((item) => measure(item) <= bound);
  }

  /**
   * The first item with the lowest measure, which must never change; undefined in an empty list.
   */
  findLeast(measure: (item: T) => number): T | undefined {
    if (this.count === 0) return undefined;
    const candidates = this.chunks.map((chunk) => this.leastIn(chunk, measure));
    return leastOf(candidates, measure);
  }

  insert(item: T): void {
    const chunkIndex = this.chunkIndexOf(item);
    const chunk = this.chunks[chunkIndex];
    this.changes++;
    this.count++;
    // Only an empty list has no chunk for the item.
    if (chunk === undefined) {
      this.chunks.push([item]);
      return;
    }
    const index = this.indexIn(chunk, item);
    invariant(!this.ties(chunk[index], item), "no two items of an ordered list tie");
    this.leastByChunk?.delete(chunk);
    this.hint = index + 1;
    if (index === chunk.length) chunk.push(item);
    else chunk.splice(index, 0, item);
    if (chunk.length > this.largestChunk) this.splitChunk(chunkIndex, chunk);
  }

  /** Removes the item that ties with these keys. Throws if there is none. */
  remove(item: Keys): void {
    // The first item is removed most often, and needs no search.
    const isFirst = this.first === item;
    const chunkIndex = isFirst ? 0 : this.chunkIndexOf(item);
    const chunk = this.chunks[chunkIndex] ?? [];
    const index = isFirst ? 0 : this.indexIn(chunk, item);
    const isListed = isFirst || this.ties(chunk[index], item);
    invariant(isListed, "what is removed from an ordered list is in it");
    this.hint = index;
    this.changes++;
    this.count--;
    this.leastByChunk?.delete(chunk);
    if (index === 0) chunk.shift();
    else chunk.splice(index, 1);
    if (chunk.length === 0) this.chunks.splice(chunkIndex, 1);
  }

  /** Iterates over all items in order. Throws if the list changes between two items. */
  *[Symbol.iterator](): IterableIterator<T> {
    const { changes } = this;
    for (const chunk of this.chunks) {
      for (const item of chunk) {
        yield item;
        invariant(this.changes === changes, "an ordered list stays as it is while it is walked");
      }
    }
  }

  /** Iterates from the first item at or after these keys. The list must not change meanwhile. */
  *from(keys: Keys): IterableIterator<T> {
    const chunkIndex = this.chunkIndexOf(keys);
    const chunk = this.chunks[chunkIndex] ?? [];
    let index = this.indexIn(chunk, keys);
    for (let i = chunkIndex; i < this.chunks.length; i++) {
      const items = this.chunks[i] ?? [];
      for (let item = items[index]; item !== undefined; item = items[++index]) yield item;
      index = 0;
    }
  }

  /**
   * The index of the chunk that contains an item or would receive it: the first chunk that does not
   * end before the item, or else the last one. 0 for an empty list.
   */
  private chunkIndexOf(item: Keys): number {
    let low = 0;
    let high = Math.max(0, this.chunks.length - 1);
    while (low < high) {
      const middle = (low + high) >>> 1;
      const chunk = this.chunks[middle];
      const last = chunk?.[chunk.length - 1];
      if (last !== undefined && this.order(last, item) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index of the first item of a chunk that is not before `item`; the length if all are. */
  private indexIn(chunk: readonly T[], item: Keys): number {
    let low = 0;
    let high = chunk.length;
    // Neighbours are often changed in a row, such as the members of a gang. So the hint is tried
    // first, which either gives the result or narrows the binary search.
    const hint = Math.min(this.hint, high);
    if (hint > 0 && !this.isBefore(chunk[hint - 1], item)) high = hint - 1;
    else if (hint === high || !this.isBefore(chunk[hint], item)) return hint;
    else if (this.isBefore(chunk[high - 1], item)) return high;
    else low = hint + 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.isBefore(chunk[middle], item)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private isBefore(other: T | undefined, item: Keys): boolean {
    return other !== undefined && this.order(other, item) < 0;
  }

  private leastIn(chunk: T[], measure: (item: T) => number): T {
    this.leastByChunk ??= new Map();
    const known = this.leastByChunk.getOrInsertComputed(chunk, () => new WeakMap());
    return known.getOrInsertComputed(measure, () => leastOf(chunk, measure));
  }

  private ties(other: T | undefined, item: Keys): boolean {
    return other !== undefined && this.order(other, item) === 0;
  }

  private splitChunk(chunkIndex: number, chunk: T[]): void {
    this.chunks.splice(chunkIndex + 1, 0, chunk.splice(chunk.length >>> 1));
  }
}

/** The first item with the lowest measure. `items` must not be empty. */
function leastOf<T>(items: readonly T[], measure: (item: T) => number): T {
  return items.reduce((least, item) => (measure(item) < measure(least) ? item : least));
}
