/** The items of a subtree and its stored maxima. */
export interface Subtree<T> {
  readonly items: readonly T[];
  readonly best: readonly number[];
}

/** Some of the items. It never changes. */
export interface Subset<T> {
  has(item: T): boolean;
}

/**
 * A height-balanced tree of items ordered by (score, id), each with a row of numbers. Subtrees
 * store their column maxima, which prunes the search for the first sufficient row. Items are
 * addressed by slot; slot 0 means none.
 */
export class NodeTree<T extends { readonly id: string }> {
  /** By slot. A row starts at `slot * columns`. */
  private items: (T | undefined)[] = [undefined];
  private scores = new Float64Array(firstCapacity);
  private heights = new Int32Array(firstCapacity);
  private left = new Int32Array(firstCapacity);
  private right = new Int32Array(firstCapacity);
  private parent = new Int32Array(firstCapacity);
  /** The neighbours in order, as a ring through slot 0. */
  private previous = new Int32Array(firstCapacity);
  private next = new Int32Array(firstCapacity);
  private rows: Float64Array;
  private maxima: Float64Array;

  /** A bit for each of `subsets`: whether it has the item, and any item of the subtree. */
  private ownBits = new Int32Array(firstCapacity);
  private anyBits = new Int32Array(firstCapacity);
  private readonly subsets = new Map<Subset<T>, number>();
  private unmarkedVisits = 0;

  private columns: number;
  private root = 0;
  private readonly freeSlots: number[] = [];

  /** @param columns  how long a row is, at least 1; it can grow */
  constructor(columns: number) {
    this.columns = columns;
    this.rows = new Float64Array(firstCapacity * columns);
    this.maxima = new Float64Array(firstCapacity * columns);
    this.maxima[0] = -1;
  }

  /** Adds columns, a few more than asked for; they hold 0 in every row. */
  widen(wanted: number): void {
    if (wanted <= this.columns) return;
    const columns = Math.max(wanted, 2 * this.columns);
    const capacity = this.scores.length;
    this.rows = widened(this.rows, this.columns, columns, capacity);
    this.maxima = widened(this.maxima, this.columns, columns, capacity);
    this.columns = columns;
  }

  /**
   * Puts an item in its place; returns the slot it has until it is removed.
   *
   * @param row  at least 0 in each column; -1 in the first column: this item is never found
   */
  insert(item: T, score: number, row: Float64Array): number {
    const slot = this.freeSlots.pop() ?? this.freshSlot();
    this.items[slot] = item;
    if (this.subsets.size > 0) this.subsets.clear();
    this.write(slot, score, row);
    this.link(slot);
    return slot;
  }

  /** Takes an item out. */
  remove(slot: number): void {
    this.unlink(slot);
    this.items[slot] = undefined;
    this.freeSlots.push(slot);
  }

  /** Repositions an item for its new score. Fast if its position is unchanged. */
  update(slot: number, item: T, score: number, row: Float64Array): void {
    this.items[slot] = item;
    if (this.keepsPosition(slot, score)) {
      this.write(slot, score, row);
      this.repairUpwards(slot);
      return;
    }
    this.unlink(slot);
    this.write(slot, score, row);
    this.link(slot);
  }

  /**
   * The first item in order whose row reaches `need` in each column and that is accepted.
   *
   * @param need  at least 0 in each column
   * @param within  the only items to consider
   */
  find(need: Float64Array, accepts: (item: T) => boolean, within?: Subset<T>): T | undefined {
    const bit = within === undefined ? 0 : this.bitOf(within);
    if (within === undefined || bit !== 0)
      return this.items[this.seek(this.root, need, accepts, bit)];
    const acceptsWithin = (item: T): boolean => {
      if (within.has(item)) return accepts(item);
      this.unmarkedVisits += 1;
      return false;
    };
    return this.items[this.seek(this.root, need, acceptsWithin, 0)];
  }

  /** The maximum of a column. */
  most(column: number): number {
    return this.maxima[this.root * this.columns + column] ?? 0;
  }

  /** All items in order. */
  list(): T[] {
    const items: T[] = [];
    for (let slot = this.next[0] ?? 0; slot !== 0; slot = this.next[slot] ?? 0) {
      const item = this.items[slot];
      if (item !== undefined) items.push(item);
    }
    return items;
  }

  /** For tests: every subtree below a slot. */
  *subtrees(slot = this.root): Generator<Subtree<T>, readonly T[]> {
    const item = this.items[slot];
    if (item === undefined) return [];
    const before = yield* this.subtrees(this.left[slot]);
    const after = yield* this.subtrees(this.right[slot]);
    const items = [...before, item, ...after];
    yield {
      items,
      best: [...this.maxima.subarray(slot * this.columns, (slot + 1) * this.columns)],
    };
    return items;
  }

  /**
   * Idle nodes that a filter refuses, such as tainted ones, are neighbours in the order, so a mark on
   * each subtree lets a search skip them. Marking reads all items, and so waits until searches have
   * visited as many in vain. 0: the subset is not marked.
   */
  private bitOf(subset: Subset<T>): number {
    const known = this.subsets.get(subset);
    if (known !== undefined || this.unmarkedVisits < this.items.length) return known ?? 0;
    if (this.subsets.size === maxSubsets) this.subsets.clear();
    const bit = 1 << this.subsets.size;
    this.subsets.set(subset, bit);
    this.unmarkedVisits = 0;
    this.mark(this.root, subset, bit);
    return bit;
  }

  private mark(slot: number, subset: Subset<T>, bit: number): number {
    const item = this.items[slot];
    if (item === undefined) return 0;
    const own = ((this.ownBits[slot] ?? 0) & ~bit) | (subset.has(item) ? bit : 0);
    const any =
      own |
      this.mark(this.left[slot] ?? 0, subset, bit) |
      this.mark(this.right[slot] ?? 0, subset, bit);
    this.ownBits[slot] = own;
    this.anyBits[slot] = any;
    return any;
  }

  private seek(
    slot: number,
    need: Float64Array,
    accepts: (item: T) => boolean,
    bit: number,
  ): number {
    if (slot === 0 || ((this.anyBits[slot] ?? 0) & bit) !== bit) return 0;
    if (!reaches(this.maxima, slot * this.columns, this.columns, need)) return 0;
    const earlier = this.seek(this.left[slot] ?? 0, need, accepts, bit);
    if (earlier !== 0) return earlier;
    if (
      ((this.ownBits[slot] ?? 0) & bit) === bit &&
      reaches(this.rows, slot * this.columns, this.columns, need)
    ) {
      const item = this.items[slot];
      if (item !== undefined && accepts(item)) return slot;
    }
    return this.seek(this.right[slot] ?? 0, need, accepts, bit);
  }

  private write(slot: number, score: number, row: Float64Array): void {
    this.scores[slot] = score;
    const start = slot * this.columns;
    for (let column = 0; column < this.columns; column++) {
      this.rows[start + column] = row[column] ?? 0;
    }
  }

  private keepsPosition(slot: number, score: number): boolean {
    const id = this.items[slot]?.id ?? "";
    const before = this.previous[slot] ?? 0;
    const after = this.next[slot] ?? 0;
    if (before !== 0 && !this.isBefore(before, score, id)) return false;
    return after === 0 || !this.isBefore(after, score, id);
  }

  /** True when the item in `slot` goes before (score, id). */
  private isBefore(slot: number, score: number, id: string): boolean {
    const own = this.scores[slot] ?? 0;
    if (own !== score) return own < score;
    return (this.items[slot]?.id ?? "") < id;
  }

  /** Inserts a slot as a leaf. */
  private link(slot: number): void {
    const above = this.attachLeaf(slot);
    this.left[slot] = 0;
    this.right[slot] = 0;
    this.parent[slot] = above;
    this.recompute(slot);
    this.repairUpwards(above);
  }

  /** Attaches a new leaf to its parent and its neighbours. */
  private attachLeaf(slot: number): number {
    const score = this.scores[slot] ?? 0;
    const id = this.items[slot]?.id ?? "";
    let above = 0;
    let below = this.root;
    let goesRight = false;
    while (below !== 0) {
      above = below;
      goesRight = this.isBefore(above, score, id);
      below = (goesRight ? this.right[above] : this.left[above]) ?? 0;
    }
    if (above === 0) this.root = slot;
    else if (goesRight) this.right[above] = slot;
    else this.left[above] = slot;
    if (goesRight) this.join(above, slot, this.next[above] ?? 0);
    else this.join(this.previous[above] ?? 0, slot, above);
    return above;
  }

  private join(before: number, slot: number, after: number): void {
    this.next[before] = slot;
    this.previous[slot] = before;
    this.next[slot] = after;
    this.previous[after] = slot;
  }

  /** Takes a slot out; where it has two children, the next one in order takes its place. */
  private unlink(slot: number): void {
    const before = this.previous[slot] ?? 0;
    const after = this.next[slot] ?? 0;
    if (this.left[slot] === 0 || this.right[slot] === 0) this.takeOut(slot);
    else {
      this.takeOut(after);
      this.replaceWith(slot, after);
    }
    this.next[before] = after;
    this.previous[after] = before;
  }

  /** Takes out a slot with one child at most, which then takes its place. */
  private takeOut(slot: number): void {
    const above = this.parent[slot] ?? 0;
    this.replaceChild(above, slot, (this.left[slot] ?? 0) || (this.right[slot] ?? 0));
    this.repairUpwards(above);
  }

  /** Replaces a slot with a detached one. */
  private replaceWith(old: number, slot: number): void {
    const left = this.left[old] ?? 0;
    const right = this.right[old] ?? 0;
    this.left[slot] = left;
    this.right[slot] = right;
    this.parent[left] = slot;
    this.parent[right] = slot;
    this.replaceChild(this.parent[old] ?? 0, old, slot);
    // Keep the old values, so that changes are detected on the way up.
    this.heights[slot] = this.heights[old] ?? 0;
    this.anyBits[slot] = this.anyBits[old] ?? 0;
    const { columns } = this;
    this.maxima.copyWithin(slot * columns, old * columns, (old + 1) * columns);
    this.repairUpwards(slot);
  }

  /** Rotates a slot above its parent. */
  private rotateUp(slot: number): void {
    const above = this.parent[slot] ?? 0;
    const isLeft = this.left[above] === slot;
    const near = isLeft ? this.left : this.right;
    const far = isLeft ? this.right : this.left;
    const between = far[slot] ?? 0;
    this.replaceChild(this.parent[above] ?? 0, above, slot);
    near[above] = between;
    this.parent[between] = above;
    far[slot] = above;
    this.parent[above] = slot;
    this.recompute(above);
    this.recompute(slot);
  }

  private replaceChild(above: number, old: number, slot: number): void {
    if (above === 0) this.root = slot;
    else if (this.left[above] === old) this.left[above] = slot;
    else this.right[above] = slot;
    this.parent[slot] = above;
  }

  /** Updates ancestors until one is unchanged. */
  private repairUpwards(slot: number): void {
    let at = slot;
    while (at !== 0) {
      const balance = this.balanceOf(at);
      if (balance > 1) at = this.rebalance(at, this.left, this.right);
      else if (balance < -1) at = this.rebalance(at, this.right, this.left);
      else if (!this.recompute(at)) return;
      at = this.parent[at] ?? 0;
    }
  }

  /** How much higher the left side of a subtree is. */
  private balanceOf(slot: number): number {
    const { heights, left, right } = this;
    return (heights[left[slot] ?? 0] ?? 0) - (heights[right[slot] ?? 0] ?? 0);
  }

  /** Rebalances a subtree with a single or double rotation, and returns its new root. */
  private rebalance(slot: number, near: Int32Array, far: Int32Array): number {
    const { heights } = this;
    const child = near[slot] ?? 0;
    const inner = far[child] ?? 0;
    if ((heights[inner] ?? 0) <= (heights[near[child] ?? 0] ?? 0)) {
      this.rotateUp(child);
      return child;
    }
    this.rotateUp(inner);
    this.rotateUp(inner);
    return inner;
  }

  /** Renews the height and the maxima of one subtree from its children; true when one changed. */
  private recompute(slot: number): boolean {
    const { rows, maxima, columns, heights, anyBits } = this;
    const at = slot * columns;
    const leftSlot = this.left[slot] ?? 0;
    const rightSlot = this.right[slot] ?? 0;
    const left = leftSlot * columns;
    const right = rightSlot * columns;
    const height = 1 + Math.max(heights[leftSlot] ?? 0, heights[rightSlot] ?? 0);
    const any = (this.ownBits[slot] ?? 0) | (anyBits[leftSlot] ?? 0) | (anyBits[rightSlot] ?? 0);
    let changed = heights[slot] !== height || anyBits[slot] !== any;
    anyBits[slot] = any;
    heights[slot] = height;
    for (let column = 0; column < columns; column++) {
      let most = rows[at + column] ?? 0;
      const mostLeft = maxima[left + column] ?? 0;
      const mostRight = maxima[right + column] ?? 0;
      if (mostLeft > most) most = mostLeft;
      if (mostRight > most) most = mostRight;
      if (maxima[at + column] === most) continue;
      maxima[at + column] = most;
      changed = true;
    }
    return changed;
  }

  private freshSlot(): number {
    const slot = this.items.length;
    this.items.push(undefined);
    if (slot >= this.scores.length) this.grow(this.scores.length * 2);
    return slot;
  }

  private grow(capacity: number): void {
    this.scores = copyInto(this.scores, new Float64Array(capacity));
    this.heights = copyInto(this.heights, new Int32Array(capacity));
    this.ownBits = copyInto(this.ownBits, new Int32Array(capacity));
    this.anyBits = copyInto(this.anyBits, new Int32Array(capacity));
    this.left = copyInto(this.left, new Int32Array(capacity));
    this.right = copyInto(this.right, new Int32Array(capacity));
    this.parent = copyInto(this.parent, new Int32Array(capacity));
    this.previous = copyInto(this.previous, new Int32Array(capacity));
    this.next = copyInto(this.next, new Int32Array(capacity));
    this.rows = copyInto(this.rows, new Float64Array(capacity * this.columns));
    this.maxima = copyInto(this.maxima, new Float64Array(capacity * this.columns));
  }
}

const firstCapacity = 16;
const maxSubsets = 30;

function reaches(rows: Float64Array, start: number, columns: number, need: Float64Array): boolean {
  for (let column = 0; column < columns; column++) {
    if ((rows[start + column] ?? 0) < (need[column] ?? 0)) return false;
  }
  return true;
}

function copyInto<A extends Float64Array | Int32Array>(old: A, fresh: A): A {
  fresh.set(old);
  return fresh;
}

function widened(old: Float64Array, from: number, to: number, capacity: number): Float64Array {
  const fresh = new Float64Array(capacity * to);
  for (let slot = 0; slot < capacity; slot++) {
    fresh.set(old.subarray(slot * from, (slot + 1) * from), slot * to);
  }
  return fresh;
}
