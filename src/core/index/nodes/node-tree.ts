// This tree finds the first node, in the order of the node sort policy, that has enough free
// resources. It is an AVL tree of items (the nodes), ordered by score and then id. Each item has a
// *row* of numbers, with one *column* per resource. Each subtree stores the maximum of every
// column, so a search skips a subtree in which some column is too small.
//
// For example, the rows are (CPUs, GPUs), and a subtree holds (8, 0) and (2, 1), so its maxima are
// (8, 1). A search for (1, 2) skips it. A search for (4, 1) enters it, but finds nothing. The
// maxima only save work: the result is always that of a linear scan.
//
// Every allocation updates the tree, so it has no object per item. An item has a number, its
// *slot*, which indexes parallel typed arrays. Slot 0 means "none": it is the child of a leaf, the
// parent of the root, and the result of a failed search.
//
// A search may be limited to a *subset* of the items, such as the nodes that a filter accepts. Idle
// nodes that it refuses, such as tainted ones, have room, so the maxima cannot skip them. A subset
// that is searched often is therefore *marked*: it gets one bit, which is set in each of its items
// and in each subtree that has one. A search skips a subtree without that bit.

/** Stands for the bit of a subset that is not marked. */
const noMark = 0;

/** For tests: the items of a subtree, and its stored maxima (`best`). */
export interface Subtree<T> {
  readonly items: readonly T[];
  readonly best: readonly number[];
}

/** A subset of the items. Its contents must never change. */
export interface Subset<T> {
  has(item: T): boolean;
}

/** The search tree behind `NodeIndex`. */
export class NodeTree<T extends { readonly id: string }> {
  /**
   * The item in each slot; undefined in a free one. The following arrays are indexed by slot too.
   */
  private items: (T | undefined)[] = [undefined];
  private scores = new Float64Array(firstCapacity);
  private heights = new Int32Array(firstCapacity);
  private left = new Int32Array(firstCapacity);
  private right = new Int32Array(firstCapacity);
  private parent = new Int32Array(firstCapacity);
  /**
   * The neighbours in sort order. They form a ring through slot 0, so `next[0]` is the first item.
   */
  private previous = new Int32Array(firstCapacity);
  private next = new Int32Array(firstCapacity);
  /** The row of each item. That of a slot starts at `slot * columns`. */
  private rows: Float64Array;
  /** The column maxima of each slot's subtree, in the same layout. */
  private maxima: Float64Array;

  /** One bit for each of `subsets`: whether it contains the slot's item. */
  private ownBits = new Int32Array(firstCapacity);
  /** One bit for each of `subsets`: whether it contains any item of the slot's subtree. */
  private anyBits = new Int32Array(firstCapacity);
  /** The subsets that are marked in the tree, each with its bit. */
  private readonly subsets = new Map<Subset<T>, number>();
  /**
   * How many items searches have visited only to find them outside an unmarked subset. It starts
   * again at 0 whenever a subset is marked.
   */
  private unmarkedVisits = 0;

  private columns: number;
  private root = 0;
  private readonly freeSlots: number[] = [];

  /** @param columns  how long a row is, at least 1; it can grow */
  constructor(columns: number) {
    this.columns = columns;
    this.rows = new Float64Array(firstCapacity * columns);
    this.maxima = new Float64Array(firstCapacity * columns);
    // A search needs at least 0 in each column, so -1 in the first column means "never found". Slot
    // 0, the empty subtree, has that value too, so that it does not raise the maximum of a parent.
    this.maxima[0] = -1;
  }

  /**
   * Makes rows at least `wanted` columns long. New columns hold 0. The width at least doubles, so
   * that copying is rare.
   */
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
    // The new item has no marks, although it may be in a marked subset. So forget all marks.
    if (this.subsets.size > 0) this.subsets.clear();
    this.write(slot, score, row);
    this.link(slot);
    return slot;
  }

  remove(slot: number): void {
    this.unlink(slot);
    this.items[slot] = undefined;
    this.freeSlots.push(slot);
  }

  /**
   * Gives an item a new score and row. It is relinked only if its position in the order changes.
   */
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
    const bit = within === undefined ? noMark : this.markIfWorthwhile(within);
    if (within === undefined || bit !== noMark)
      return this.items[this.seek(this.root, need, accepts, bit)];
    const acceptsWithin = (item: T): boolean => {
      if (within.has(item)) return accepts(item);
      this.unmarkedVisits += 1;
      return false;
    };
    return this.items[this.seek(this.root, need, acceptsWithin, noMark)];
  }

  /** The maximum of a column over all items. */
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

  /** For tests: yields every subtree at or below a slot, and returns the items of the whole. */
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
   * Returns the bit of a subset, and first marks the subset if that has become worthwhile. Marking
   * reads all items, so it waits until searches have wasted as many visits. Until then, the result
   * is `noMark`.
   */
  private markIfWorthwhile(subset: Subset<T>): number {
    const known = this.subsets.get(subset);
    if (known !== undefined) return known;
    if (this.unmarkedVisits < this.items.length) return noMark;
    // `mark` overwrites what a reused bit has left.
    if (this.subsets.size === maxSubsets) this.subsets.clear();
    const bit = 1 << this.subsets.size;
    this.subsets.set(subset, bit);
    this.unmarkedVisits = 0;
    this.mark(this.root, subset, bit);
    return bit;
  }

  /** Sets or clears a subset's bit throughout a subtree, and returns the subtree's `anyBits`. */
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

  /**
   * Returns the first slot of a subtree whose row reaches `need` and whose item is accepted; 0 if
   * there is none.
   *
   * @param bit  the mark that the item must have; `noMark` allows every item
   */
  private seek(
    slot: number,
    need: Float64Array,
    accepts: (item: T) => boolean,
    bit: number,
  ): number {
    // `noMark` is 0, so with it `(bits & bit) === bit` always holds, here and below.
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

  /** Stores an item's score and row, without updating the tree. A short row is padded with 0. */
  private write(slot: number, score: number, row: Float64Array): void {
    this.scores[slot] = score;
    const start = slot * this.columns;
    for (let column = 0; column < this.columns; column++) {
      this.rows[start + column] = row[column] ?? 0;
    }
  }

  /** Whether an item would still lie between its two neighbours with a new score. */
  private keepsPosition(slot: number, score: number): boolean {
    const id = this.items[slot]?.id ?? "";
    const before = this.previous[slot] ?? 0;
    const after = this.next[slot] ?? 0;
    if (before !== 0 && !this.isBefore(before, score, id)) return false;
    return after === 0 || !this.isBefore(after, score, id);
  }

  private isBefore(slot: number, score: number, id: string): boolean {
    const own = this.scores[slot] ?? 0;
    if (own !== score) return own < score;
    return (this.items[slot]?.id ?? "") < id;
  }

  /** Inserts a slot as a leaf, and restores the balance and the maxima above it. */
  private link(slot: number): void {
    const above = this.attachLeaf(slot);
    this.left[slot] = 0;
    this.right[slot] = 0;
    this.parent[slot] = above;
    this.recompute(slot);
    this.repairUpwards(above);
  }

  /**
   * Finds the place of a new leaf, and links its parent and its neighbours to it. Returns the
   * parent, or 0 if the tree was empty.
   */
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
    // In the ring, a right leaf comes directly after its parent, and a left leaf directly before.
    if (goesRight) this.join(above, slot, this.next[above] ?? 0);
    else this.join(this.previous[above] ?? 0, slot, above);
    return above;
  }

  /** Puts a slot between two neighbours in the ring. */
  private join(before: number, slot: number, after: number): void {
    this.next[before] = slot;
    this.previous[slot] = before;
    this.next[slot] = after;
    this.previous[after] = slot;
  }

  /** Takes a slot out of the tree and the ring. */
  private unlink(slot: number): void {
    const before = this.previous[slot] ?? 0;
    const after = this.next[slot] ?? 0;
    if (this.left[slot] === 0 || this.right[slot] === 0) this.takeOut(slot);
    else {
      // The next item in order has no left child, so it is easy to take out, and it moves into the
      // place of the slot.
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

  /** Puts a detached `slot` in the place of `old`, with the same parent and children. */
  private replaceWith(old: number, slot: number): void {
    const left = this.left[old] ?? 0;
    const right = this.right[old] ?? 0;
    this.left[slot] = left;
    this.right[slot] = right;
    this.parent[left] = slot;
    this.parent[right] = slot;
    this.replaceChild(this.parent[old] ?? 0, old, slot);
    // `repairUpwards` stops where a subtree is unchanged. So `slot` first takes over the values
    // that the ancestors were computed from, which are those of `old`.
    this.heights[slot] = this.heights[old] ?? 0;
    this.anyBits[slot] = this.anyBits[old] ?? 0;
    const { columns } = this;
    this.maxima.copyWithin(slot * columns, old * columns, (old + 1) * columns);
    this.repairUpwards(slot);
  }

  /**
   * Rotates a slot above its parent, and keeps the order. A left child gets its parent as its right
   * child, and its former right subtree (`between`) becomes the left one of that parent. For a
   * right child, the sides are swapped.
   */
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

  /** Makes `slot` the child of `above` in place of `old`, or the root if `above` is 0. */
  private replaceChild(above: number, old: number, slot: number): void {
    if (above === 0) this.root = slot;
    else if (this.left[above] === old) this.left[above] = slot;
    else this.right[above] = slot;
    this.parent[slot] = above;
  }

  /**
   * Rebalances and recomputes the subtrees from a slot up to the root. It stops at the first that
   * has not changed, because those above it cannot have changed either.
   */
  private repairUpwards(slot: number): void {
    let at = slot;
    while (at !== 0) {
      const balance = this.balanceOf(at);
      // A rotation also recomputes the slots that it moves.
      if (balance > 1) at = this.rebalance(at, this.left, this.right);
      else if (balance < -1) at = this.rebalance(at, this.right, this.left);
      else if (!this.recompute(at)) return;
      at = this.parent[at] ?? 0;
    }
  }

  /** By how much a slot's left subtree is higher than its right one. */
  private balanceOf(slot: number): number {
    const { heights, left, right } = this;
    return (heights[left[slot] ?? 0] ?? 0) - (heights[right[slot] ?? 0] ?? 0);
  }

  /**
   * Rebalances a subtree with a single or double rotation, and returns its new root.
   *
   * @param near  the child links of the side that is too high: `left` or `right`
   * @param far  those of the other side
   */
  private rebalance(slot: number, near: Int32Array, far: Int32Array): number {
    const { heights } = this;
    const child = near[slot] ?? 0;
    const inner = far[child] ?? 0;
    // `inner` is the grandchild towards the middle of the subtree, and `near[child]` the outer one.
    if ((heights[inner] ?? 0) <= (heights[near[child] ?? 0] ?? 0)) {
      this.rotateUp(child);
      return child;
    }
    this.rotateUp(inner);
    this.rotateUp(inner);
    return inner;
  }

  /**
   * Recomputes the height, marks and maxima of a subtree from its children. Returns whether any has
   * changed.
   */
  private recompute(slot: number): boolean {
    const { rows, maxima, columns, heights, anyBits } = this;
    // `at`, `left` and `right` are offsets in `rows` and `maxima`: where the columns of the slot
    // and of its two children begin.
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
/** How many subsets can be marked at once. Their bits must fit in a positive 32-bit integer. */
const maxSubsets = 30;

/** Whether the row that begins at `start` is at least `need` in every column. */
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

/** Copies rows of `from` columns into a new array with rows of `to` columns. */
function widened(old: Float64Array, from: number, to: number, capacity: number): Float64Array {
  const fresh = new Float64Array(capacity * to);
  for (let slot = 0; slot < capacity; slot++) {
    fresh.set(old.subarray(slot * from, (slot + 1) * from), slot * to);
  }
  return fresh;
}
