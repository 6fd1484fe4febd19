import { CollisionTree, dropLeaf, Leaf, type Leaves, leafFor, putLeaf } from "./collision-tree.js";

/**
 * The hash trie inside a table. Each branch consumes five hash bits, top bits first, so iteration
 * is by unsigned hash, then key. The shape depends on history only where three or more keys
 * collide; the order never does (decision 26).
 */
export type Trie<Row> = Branch<Row> | Leaves<Row>;

/** Identifies the change that created a branch and may still mutate it. */
class Owner {}

/** One change of a tree, of one row or in bulk. */
export class Change {
  readonly owner = new Owner();
  /** The change in row count. */
  growth = 0;
}

const bitsPerBranch = 5;

/** Up to 32 children without gaps; bit n of the map is set where a child with bits n exists. */
class Branch<Row> {
  constructor(
    readonly owner: Owner,
    public bitmap: number,
    public children: Trie<Row>[],
  ) {}
}

/** The leaf of a key, or undefined. */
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

/** Inserts or replaces a row. Returns the same tree if nothing changes. */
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
  if (node === undefined || node.hash !== leaf.hash) {
    change.growth++;
    return node === undefined ? leaf : fork(node, leaf, change, usedBits);
  }
  return putInLeaves(node, leaf, change);
}

/** The tree without a key, or undefined when nothing is left; the same tree where it is absent. */
export function dropRow<Row>(
  node: Trie<Row>,
  hash: number,
  key: string,
  change: Change,
  usedBits = 0,
): Trie<Row> | undefined {
  if (!(node instanceof Branch))
    return node.hash === hash ? dropFromLeaves(node, key, change) : node;
  const slot = slotOf(hash, usedBits);
  const at = indexOf(node.bitmap, slot);
  const child = node.children[at];
  if (child === undefined || !isTaken(node.bitmap, slot)) return node;
  const rest = dropRow(child, hash, key, change, usedBits + bitsPerBranch);
  if (rest === child) return node;
  if (rest === undefined) return removeChild(node, slot, at, change);
  // Collapse a branch that has only one leaf left.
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
    for (let slots = before.bitmap | after.bitmap; slots !== 0; slots &= slots - 1) {
      const bit = slots & -slots;
      const oldChild = before.bitmap & bit ? before.children[beforeIndex++] : undefined;
      const newChild = after.bitmap & bit ? after.children[afterIndex++] : undefined;
      compareTries(oldChild, newChild, visit);
    }
    return;
  }
  const rows = new Map<string, Row>();
  const old = new Walk(before);
  const current = new Walk(after);
  for (let leaf = old.next(); leaf !== undefined; leaf = old.next()) rows.set(leaf.key, leaf.row);
  for (let leaf = current.next(); leaf !== undefined; leaf = current.next()) {
    if (rows.get(leaf.key) !== leaf.row) visit(leaf.key, rows.get(leaf.key), leaf.row);
    rows.delete(leaf.key);
  }
  for (const [key, row] of rows) visit(key, row, undefined);
}

/** Goes through the leaves by unsigned hash, then key. */
export class Walk<Row> {
  private readonly siblings: (readonly Trie<Row>[])[] = [];
  private readonly nextIndexes: number[] = [];

  constructor(root: Trie<Row> | undefined) {
    if (root !== undefined) this.enter([root]);
  }

  /** The next leaf, or undefined after the last one. */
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

/** The next five bits of a hash, as a number; the last two are read as if zeros followed. */
function slotOf(hash: number, usedBits: number): number {
  return (hash << usedBits) >>> (32 - bitsPerBranch);
}

function isTaken(bitmap: number, slot: number): boolean {
  return ((bitmap >>> slot) & 1) !== 0;
}

/** The number of children before a slot: a population count of the lower bits. */
function indexOf(bitmap: number, slot: number): number {
  const below = bitmap & ~(-1 << slot);
  const pairs = below - ((below >>> 1) & 0x55555555);
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** Creates the branches that separate two different hashes. */
function fork<Row>(a: Leaves<Row>, b: Leaf<Row>, change: Change, usedBits: number): Branch<Row> {
  const slotA = slotOf(a.hash, usedBits);
  const slotB = slotOf(b.hash, usedBits);
  const bitmap = (1 << slotA) | (1 << slotB);
  if (slotA !== slotB) return new Branch(change.owner, bitmap, slotA < slotB ? [a, b] : [b, a]);
  return new Branch(change.owner, bitmap, [fork(a, b, change, usedBits + bitsPerBranch)]);
}

function putInLeaves<Row>(old: Leaves<Row>, leaf: Leaf<Row>, change: Change): Leaves<Row> {
  const known = leafFor(old, leaf.key);
  if (known.key !== leaf.key) change.growth++;
  else if (known.row === leaf.row) return old;
  return putLeaf(old, leaf);
}

function dropFromLeaves<Row>(
  old: Leaves<Row>,
  key: string,
  change: Change,
): Leaves<Row> | undefined {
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
