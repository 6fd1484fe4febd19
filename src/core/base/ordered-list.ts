import { invariant } from "./fail.js";
import type { Order } from "./order.js";

/**
 * A sorted list, chunked so that inserts and removals cost about the same anywhere. An item's keys
 * must not change while it is listed.
 */
export class OrderedList<T extends Keys, Keys = T> {
  private readonly order: Order<Keys>;
  /** None of them is empty. */
  private readonly chunks: T[][] = [];
  private count = 0;
  private changes = 0;
  /** Where the last change ended within its chunk. Only a first guess for the next search. */
  private hint = 0;
  /** By chunk and measure, its first item with the lowest value; null until that is asked for. */
  private leastByChunk: Map<T[], WeakMap<(item: T) => number, T>> | null = null;

  /**
   * @param order  total: no two items of the list ever tie
   * @param largestChunk  a chunk that outgrows this is cut in two. Small chunks make changes in
   * the middle cheaper, and `findAtMost` and `findLeast` slower
   */
  constructor(
    order: Order<Keys>,
    private readonly largestChunk = 512,
  ) {
    this.order = order;
  }

  /** How many items there are. */
  get size(): number {
    return this.count;
  }

  /** The item that goes before all others, or undefined when the list is empty. */
  get first(): T | undefined {
    return this.chunks[0]?.[0];
  }

  /** The item that ties with these keys, or undefined. */
  find(keys: Keys): T | undefined {
    const chunk = this.chunks[this.chunkIndexOf(keys)] ?? [];
    const found = chunk[this.indexIn(chunk, keys)];
    return this.ties(found, keys) ? found : undefined;
  }

  /** The first item after these keys. Unlike an iterator, this allows changes between two calls. */
  after(keys: Keys): T | undefined {
    const chunkIndex = this.chunkIndexOf(keys);
    const chunk = this.chunks[chunkIndex] ?? [];
    if (chunk[this.hint] !== keys) this.hint = this.indexIn(chunk, keys);
    if (chunk[this.hint] === keys || this.ties(chunk[this.hint], keys)) this.hint += 1;
    return chunk[this.hint] ?? this.chunks[chunkIndex + 1]?.[0];
  }

  /** The first item whose value is at most `bound`. The value of an item must never change. */
  findAtMost(measure: (item: T) => number, bound: number): T | undefined {
    const chunk = this.chunks.find((each) => measure(this.leastIn(each, measure)) <= bound);
    return chunk?.find((item) => measure(item) <= bound);
  }

  /** The first item with the lowest value. The value of an item must never change. */
  findLeast(measure: (item: T) => number): T | undefined {
    if (this.count === 0) return undefined;
    const candidates = this.chunks.map((chunk) => this.leastIn(chunk, measure));
    return leastOf(candidates, measure);
  }

  /** Adds an item in its place. */
  insert(item: T): void {
    const chunkIndex = this.chunkIndexOf(item);
    const chunk = this.chunks[chunkIndex];
    this.changes++;
    this.count++;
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

  /** Takes out the item that ties with this one, which must be there. */
  remove(item: Keys): void {
    // The first item is the one removed most often.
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

  /** All items in order. The list must not change until the walk is over or given up. */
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

  /** The chunk that contains an item or would receive it. */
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

  /** The lower bound of an item within a chunk. */
  private indexIn(chunk: readonly T[], item: Keys): number {
    let low = 0;
    let high = chunk.length;
    // Neighbours are often changed in a row, such as the members of a gang.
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

function leastOf<T>(items: readonly T[], measure: (item: T) => number): T {
  return items.reduce((least, item) => (measure(item) < measure(least) ? item : least));
}
