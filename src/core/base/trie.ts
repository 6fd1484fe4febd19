// A persistent hash array mapped trie (HAMT): the immutable map from string keys to rows behind the
// tables of the scheduler's state. Each `Branch` reads the next five bits of the hash, top bits
// first, and so chooses one of 32 *slots*. Leaves whose whole hashes are equal share a
// `CollisionTree`.
//
// A branch stores only the children that exist, and a bitmap of their slots. For example, with
// children in the slots 1, 4 and 9, the child of slot 9 has index 2, because two lower bits are
// set.
//
// A change copies the branches on the path to its leaf, and shares all others with the old trie. A
// batch of changes would copy the same branches again and again. So each branch records which
// `Change` created it, and that change alone may mutate it in place.

import { CollisionTree, dropLeaf, Leaf, type Leaves, leafFor, putLeaf } from "./collision-tree.js";

/**
 * A trie or one of its subtrees. Iteration is by unsigned hash, then key, and never depends on the
 * order of insertion. That order affects the shape only where three or more keys have one hash.
 */
export type Trie<Row> = Branch<Row> | Leaves<Row>;

class Owner {}

/** One insertion or removal, or one batch of them. It must not be used once its trie is shared. */
export class Change {
  readonly owner = new Owner();
  /** The number of rows added, less the number removed. */
  growth = 0;
}

const bitsPerBranch = 5;

/**
 * An inner node with up to 32 children, in slot order. Bit n of `bitmap` is set if slot n has one.
 */
class Branch<Row> {
  constructor(
    readonly owner: Owner,
    public bitmap: number,
    public children: Trie<Row>[],
  ) {}
}

/** The leaf of a key; undefined if it is absent. An undefined `root` is the empty trie. */
export function findLeaf<Row>(
  root: Trie<Row> | undefined,
  hash: number,
  key: string,
): Leaf<Row> | undefined {
  let node = root;
  for (let usedBits = 0; node instanceof Branch; usedBits += bitsPerBranch) {
    const slot = slotOf(hash, usedBits);
    if (!isTaken(node.bitmap, slot)) return undefined;
    node = node.children[indexOf(node.bitmap, slot)];
  }
  if (node instanceof CollisionTree) node = leafFor(node, key);
  return node !== undefined && node.hash === hash && node.key === key ? node : undefined;
}

/**
 * Returns the trie with a row inserted or replaced. That is `node` itself if it has this row
 * already, or if `change` has mutated it in place.
 *
 * @param usedBits  how many bits of the hash the branches above `node` have read
 */
export function putRow<Row>(
  node: Trie<Row> | undefined,
  leaf: Leaf<Row>,
  change: Change,
  usedBits = 0,
): Trie<Row> {
  if (node instanceof Branch) {
    const slot = slotOf(leaf.hash, usedBits);
    const at = indexOf(node.bitmap, slot);
    if (!isTaken(node.bitmap, slot)) return insertChild(node, slot, at, leaf, change);
    const old = node.children[at];
    const child = putRow(old, leaf, change, usedBits + bitsPerBranch);
    return child === old ? node : replaceChild(node, at, child, change);
  }
  // The trie is empty, or the slot holds another hash, from which new branches separate the leaf.
  if (node === undefined || node.hash !== leaf.hash) {
    change.growth++;
    return node === undefined ? leaf : fork(node, leaf, change, usedBits);
  }
  return putKey(node, leaf, change);
}

/**
 * Returns the trie without a key; undefined if no row is left. That is `node` itself if the key is
 * absent, or if `change` has mutated it in place.
 *
 * @param usedBits  how many bits of the hash the branches above `node` have read
 */
export function dropRow<Row>(
  node: Trie<Row>,
  hash: number,
  key: string,
  change: Change,
  usedBits = 0,
): Trie<Row> | undefined {
  if (!(node instanceof Branch)) return node.hash === hash ? dropKey(node, key, change) : node;
  const slot = slotOf(hash, usedBits);
  const at = indexOf(node.bitmap, slot);
  const child = node.children[at];
  if (child === undefined || !isTaken(node.bitmap, slot)) return node;
  const rest = dropRow(child, hash, key, change, usedBits + bitsPerBranch);
  if (rest === child) return node;
  if (rest === undefined) return removeChild(node, slot, at, change);
  if (node.children.length === 1 && !(rest instanceof Branch)) return rest;
  return replaceChild(node, at, rest, change);
}

/** Receives a key whose row differs; undefined stands for an absent row. */
export type VisitChange<Row> = (
  key: string,
  before: Row | undefined,
  after: Row | undefined,
) => void;

/** Visits the keys whose rows are not identical. Shared branches are skipped. */
export function compareTries<Row>(
  before: Trie<Row> | undefined,
  after: Trie<Row> | undefined,
  visit: VisitChange<Row>,
): void {
  if (before === after) return;
  if (before instanceof Branch && after instanceof Branch) {
    let beforeIndex = 0;
    let afterIndex = 0;
    // Visit each slot that either branch uses. `slots & -slots` is the lowest bit that is set, and
    // `slots &= slots - 1` clears it.
    for (let slots = before.bitmap | after.bitmap; slots !== 0; slots &= slots - 1) {
      const bit = slots & -slots;
      const oldChild = before.bitmap & bit ? before.children[beforeIndex++] : undefined;
      const newChild = after.bitmap & bit ? after.children[afterIndex++] : undefined;
      compareTries(oldChild, newChild, visit);
    }
    return;
  }
  // At least one side is no branch, so their rows are compared by key.
  const rows = new Map<string, Row>();
  const old = new Walk(before);
  const current = new Walk(after);
  for (let leaf = old.next(); leaf !== undefined; leaf = old.next()) rows.set(leaf.key, leaf.row);
  for (let leaf = current.next(); leaf !== undefined; leaf = current.next()) {
    if (rows.get(leaf.key) !== leaf.row) visit(leaf.key, rows.get(leaf.key), leaf.row);
    rows.delete(leaf.key);
  }
  // The rows that remain exist only in `before`.
  for (const [key, row] of rows) visit(key, row, undefined);
}

/** Iterates over the leaves of a trie, depth first. */
export class Walk<Row> {
  /** A stack with the nodes of each level, from the root down to the current position. */
  private readonly siblings: (readonly Trie<Row>[])[] = [];
  /** For each level of that stack, the index of the node to visit next. */
  private readonly nextIndexes: number[] = [];

  constructor(root: Trie<Row> | undefined) {
    if (root !== undefined) this.enter([root]);
  }

  next(): Leaf<Row> | undefined {
    for (let depth = this.siblings.length - 1; depth >= 0; depth = this.siblings.length - 1) {
      const index = this.nextIndexes[depth] ?? 0;
      const node = this.siblings[depth]?.[index];
      this.nextIndexes[depth] = index + 1;
      if (node instanceof Leaf) return node;
      if (node === undefined) this.leave();
      else this.enter(node instanceof Branch ? node.children : [node.left, node.right]);
    }
    return undefined;
  }

  private enter(list: readonly Trie<Row>[]): void {
    this.siblings.push(list);
    this.nextIndexes.push(0);
  }

  private leave(): void {
    this.siblings.pop();
    this.nextIndexes.pop();
  }
}

/** The slot for the five bits that follow `usedBits`. The hash's last two are padded with zeros. */
function slotOf(hash: number, usedBits: number): number {
  return (hash << usedBits) >>> (32 - bitsPerBranch);
}

function isTaken(bitmap: number, slot: number): boolean {
  return ((bitmap >>> slot) & 1) !== 0;
}

/** The index in `children` for a slot: the number of bits that are set below it. */
function indexOf(bitmap: number, slot: number): number {
  const below = bitmap & ~(-1 << slot);
  // The standard population count: sum the bits in pairs, then in fours, then in bytes.
  const pairs = below - ((below >>> 1) & 0x55555555);
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** Creates the branches that separate two different hashes, down to the level where they differ. */
function fork<Row>(a: Leaves<Row>, b: Leaf<Row>, change: Change, usedBits: number): Branch<Row> {
  const slotA = slotOf(a.hash, usedBits);
  const slotB = slotOf(b.hash, usedBits);
  const bitmap = (1 << slotA) | (1 << slotB);
  if (slotA !== slotB) return new Branch(change.owner, bitmap, slotA < slotB ? [a, b] : [b, a]);
  return new Branch(change.owner, bitmap, [fork(a, b, change, usedBits + bitsPerBranch)]);
}

/** Adds or replaces a leaf among those with the same hash. Returns `old` if it has that row. */
function putKey<Row>(old: Leaves<Row>, leaf: Leaf<Row>, change: Change): Leaves<Row> {
  const known = leafFor(old, leaf.key);
  if (known.key !== leaf.key) change.growth++;
  else if (known.row === leaf.row) return old;
  return putLeaf(old, leaf);
}

/**
 * Removes a key from the leaves with its hash. Returns `old` if absent, undefined if none is left.
 */
function dropKey<Row>(old: Leaves<Row>, key: string, change: Change): Leaves<Row> | undefined {
  if (leafFor(old, key).key !== key) return old;
  change.growth--;
  return dropLeaf(old, key);
}

function replaceChild<Row>(
  branch: Branch<Row>,
  at: number,
  child: Trie<Row>,
  change: Change,
): Branch<Row> {
  const children = branch.owner === change.owner ? branch.children : branch.children.slice();
  children[at] = child;
  return withChildren(branch, branch.bitmap, children, change);
}

function insertChild<Row>(
  branch: Branch<Row>,
  slot: number,
  at: number,
  child: Trie<Row>,
  change: Change,
): Branch<Row> {
  // Allocate the exact length: a growing array reserves 16 extra slots.
  const children = new Array<Trie<Row>>(branch.children.length + 1);
  let to = 0;
  for (const old of branch.children) {
    if (to === at) children[to++] = child;
    children[to++] = old;
  }
  // The new child is the last one.
  if (to === at) children[to] = child;
  change.growth++;
  return withChildren(branch, branch.bitmap | (1 << slot), children, change);
}

function removeChild<Row>(
  branch: Branch<Row>,
  slot: number,
  at: number,
  change: Change,
): Trie<Row> | undefined {
  const children = new Array<Trie<Row>>(branch.children.length - 1);
  let from = 0;
  let to = 0;
  for (const child of branch.children) if (from++ !== at) children[to++] = child;
  const first = children[0];
  // An empty branch disappears, and a lone leaf or collision tree moves up. A lone branch cannot
  // move up, because its depth decides which bits it reads.
  if (children.length <= 1 && !(first instanceof Branch)) return first;
  return withChildren(branch, branch.bitmap & ~(1 << slot), children, change);
}

function withChildren<Row>(
  branch: Branch<Row>,
  bitmap: number,
  children: Trie<Row>[],
  change: Change,
): Branch<Row> {
  if (branch.owner !== change.owner) return new Branch(change.owner, bitmap, children);
  branch.bitmap = bitmap;
  branch.children = children;
  return branch;
}
