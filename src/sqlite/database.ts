import { DatabaseSync, type SQLInputValue } from "node:sqlite";

/** How long a write waits for another connection's lock. */
const busyTimeoutMs = 5000;

/** Node's connection to an SQLite file, with transactions and short forms of queries. */
export class Database extends DatabaseSync {
  /** @param name  the path as the user gave it, which messages repeat */
  constructor(
    readonly name: string,
    readonly readOnly: boolean,
  ) {
    super(name, { readOnly, timeout: busyTimeoutMs });
  }

  column<Value>(sql: string, ...values: SQLInputValue[]): Value[] {
    const rows = this.prepare(sql).all(...values);
    return rows.map((row) => Object.values(row)[0] as Value);
  }

  pairs<Key, Value>(sql: string): [Key, Value][] {
    return this.prepare(sql, { returnArrays: true }).all() as unknown as [Key, Value][];
  }

  /** Commits all writes of a function, or none if it throws. */
  transaction(write: () => void): void {
    // A transaction that reads before it takes the write lock would not wait for that lock.
    this.exec("BEGIN IMMEDIATE");
    try {
      write();
      this.exec("COMMIT");
    } finally {
      // After some errors, such as a full disk, SQLite has already rolled back.
      if (this.isTransaction) this.exec("ROLLBACK");
    }
  }

  /** Closes the connection. Unlike Node's method, it may be called twice. */
  override close(): void {
    if (this.isOpen) super.close();
  }
}
