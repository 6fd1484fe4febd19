import { Leaf } from "./collision-tree.js";
import { invariant } from "./fail.js";
import { hashOf } from "./hash.js";
import {
  Change,
  compareTries,
  dropRow,
  findLeaf,
  putRow,
  type Trie,
  type VisitChange,
  Walk,
} from "./trie.js";

/** An immutable map from strings to rows. Every change returns a new table. */
export interface Table<Row> {
  readonly size: number;
  get(key: string): Row | undefined;
  has(key: string): boolean;
  /** @hidden */
  set(key: string, row: Row): Table<Row>;
  /** @hidden */
  delete(key: string): Table<Row>;
  /** @hidden */
  edit(): TableEdit<Row>;
  keys(): IterableIterator<string>;
  rows(): IterableIterator<Row>;
  entries(): IterableIterator<[string, Row]>;
}

/** A batch of changes to a table, invisible until `done`. */
export interface TableEdit<Row> {
  get(key: string): Row | undefined;
  set(key: string, row: Row): void;
  delete(key: string): void;
  done(): Table<Row>;
}

/** A table without rows. */
export function emptyTable<Row>(): Table<Row> {
  return theEmptyTable;
}

/** A table of these rows. The last row of a key wins. */
export function tableOf<Row>(entries: Iterable<readonly [string, Row]>): Table<Row> {
  const edit = emptyTable<Row>().edit();
  for (const [key, row] of entries) edit.set(key, row);
  return edit.done();
}

/** Whether a value is a table. */
export function isTable(value: unknown): value is Table<unknown> {
  return value instanceof TrieTable;
}

/** Visits the rows that differ between two versions of a table, in time proportional to them. */
export function compareTables<Row>(
  before: Table<Row>,
  after: Table<Row>,
  visit: VisitChange<Row>,
): void {
  invariant(before instanceof TrieTable && after instanceof TrieTable, "a table is a trie");
  compareTries(before.root, after.root, visit);
}

/** Iterates by unsigned key hash, then key. As a class instance, it is opaque to immer. */
class TrieTable<Row> implements Table<Row> {
  constructor(
    readonly root: Trie<Row> | undefined,
    readonly size: number,
  ) {
    Object.freeze(this);
  }

  get(key: string): Row | undefined {
    return findLeaf(this.root, hashOf(key), key)?.row;
  }

  has(key: string): boolean {
    return findLeaf(this.root, hashOf(key), key) !== undefined;
  }

  set(key: string, row: Row): Table<Row> {
    const change = new Change();
    return this.withRoot(putRow(this.root, new Leaf(hashOf(key), key, row), change), change);
  }

  delete(key: string): Table<Row> {
    if (this.root === undefined) return this;
    const change = new Change();
    return this.withRoot(dropRow(this.root, hashOf(key), key, change), change);
  }

  edit(): TableEdit<Row> {
    return new TrieEdit(this, this.root);
  }

  *keys(): IterableIterator<string> {
    const walk = new Walk(this.root);
    for (let leaf = walk.next(); leaf !== undefined; leaf = walk.next()) yield leaf.key;
  }

  *rows(): IterableIterator<Row> {
    const walk = new Walk(this.root);
    for (let leaf = walk.next(); leaf !== undefined; leaf = walk.next()) yield leaf.row;
  }

  *entries(): IterableIterator<[string, Row]> {
    const walk = new Walk(this.root);
    for (let leaf = walk.next(); leaf !== undefined; leaf = walk.next()) yield [leaf.key, leaf.row];
  }

  /** The table after a change; this one if nothing changed. */
  withRoot(root: Trie<Row> | undefined, change: Change): Table<Row> {
    return root === this.root ? this : new TrieTable(root, this.size + change.growth);
  }
}

const theEmptyTable: Table<never> = new TrieTable<never>(undefined, 0);

class TrieEdit<Row> implements TableEdit<Row> {
  private readonly change = new Change();
  private isOpen = true;

  constructor(
    private readonly start: TrieTable<Row>,
    private root: Trie<Row> | undefined,
  ) {}

  get(key: string): Row | undefined {
    this.expectOpen();
    return findLeaf(this.root, hashOf(key), key)?.row;
  }

  set(key: string, row: Row): void {
    this.expectOpen();
    this.root = putRow(this.root, new Leaf(hashOf(key), key, row), this.change);
  }

  delete(key: string): void {
    this.expectOpen();
    if (this.root !== undefined) this.root = dropRow(this.root, hashOf(key), key, this.change);
  }

  done(): Table<Row> {
    this.expectOpen();
    this.isOpen = false;
    return this.start.withRoot(this.root, this.change);
  }

  private expectOpen(): void {
    invariant(this.isOpen, "an edit is used until it is done, not after");
  }
}
