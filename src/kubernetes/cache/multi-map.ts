const empty: ReadonlySet<never> = new Set();

/** Sets of values by key. A key without values takes no memory. */
export class MultiMap<Key, Value> {
  private readonly sets = new Map<Key, Set<Value>>();

  /** The number of keys. */
  get size(): number {
    return this.sets.size;
  }

  get(key: Key): ReadonlySet<Value> {
    return this.sets.get(key) ?? empty;
  }

  entries(): Iterable<readonly [Key, ReadonlySet<Value>]> {
    return this.sets.entries();
  }

  add(key: Key, value: Value): void {
    this.sets.set(key, (this.sets.get(key) ?? new Set<Value>()).add(value));
  }

  delete(key: Key, value: Value): void {
    const values = this.sets.get(key);
    if (values?.delete(value) && values.size === 0) this.sets.delete(key);
  }

  deleteAll(key: Key): void {
    this.sets.delete(key);
  }
}
