// The scheduler's state keeps its rows in tables, by id. Each call of the scheduler returns a new
// state and leaves the old one usable, so copying a map for every change would be too slow. A table
// is therefore a persistent hash trie (`trie.ts`), whose versions share most of their branches.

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

/**
 * An immutable map from strings to rows. Every change returns a new table. The order of iteration
 * is neither alphabetical nor that of insertion, but is the same for tables with the same keys.
 */
export interface Table<Row> {
  /** The number of rows. */
  readonly size: number;
  /** The row of a key; undefined if there is none. */
  get(key: string): Row | undefined;
  /** Whether a row has this key. */
  has(key: string): boolean;
  /** Returns a table with this row added or replaced; this table if it has the row. @hidden */
  set(key: string, row: Row): Table<Row>;
  /** Returns a table without this key; this table if the key is absent. @hidden */
  delete(key: string): Table<Row>;
  /** Starts a batch of changes, which is faster than one `set` or `delete` for each. @hidden */
  edit(): TableEdit<Row>;
  /** Iterates over the keys. */
  keys(): IterableIterator<string>;
  /** Iterates over the rows, in the order of `keys`. */
  rows(): IterableIterator<Row>;
  /** Iterates over the pairs of key and row, in the order of `keys`. */
  entries(): IterableIterator<[string, Row]>;
}

/** A batch of changes that leads to a new table. The table that it began with never changes. */
export interface TableEdit<Row> {
  /** The row of a key after the changes so far; undefined if there is none. */
  get(key: string): Row | undefined;
  set(key: string, row: Row): void;
  delete(key: string): void;
  /** Ends the batch and returns the resulting table. Any further use of the batch throws. */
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

/** Whether a value is a table, for code that walks a state without knowing its types. */
export function isTable(value: unknown): value is Table<unknown> {
  return value instanceof TrieTable;
}

/**
 * Calls `visit` for each key whose row was added, removed or replaced between two versions of a
 * table. It skips what they share, so the time depends on the changes and not on the table's size.
 */
export function compareTables<Row>(
  before: Table<Row>,
  after: Table<Row>,
  visit: VisitChange<Row>,
): void {
  invariant(before instanceof TrieTable && after instanceof TrieTable, "a table is a trie");
  compareTries(before.root, after.root, visit);
}

/**
 * The one implementation of `Table`. It iterates by unsigned key hash, then key. As a class
 * instance, it is opaque to immer, which therefore neither drafts nor freezes its branches.
 */
class TrieTable<Row> implements Table<Row> {
  constructor(
    /** Undefined: the table is empty. */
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

  withRoot(root: Trie<Row> | undefined, change: Change): Table<Row> {
    return root === this.root ? this : new TrieTable(root, this.size + change.growth);
  }
}

const theEmptyTable: Table<never> = new TrieTable<never>(undefined, 0);

class TrieEdit<Row> implements TableEdit<Row> {
  /** Shared by all operations of the batch, so that they may mutate the branches it has created. */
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

  /** Throws after `done`, because a later change would mutate branches of the finished table. */
  private expectOpen(): void {
    invariant(this.isOpen, "an edit is used until it is done, not after");
  }
}
