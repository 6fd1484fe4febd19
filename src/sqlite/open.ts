import { existsSync } from "node:fs";
import { dirname } from "node:path";
import type { Database } from "better-sqlite3";
import { StoreFault } from "../host/store-fault.js";
import { toStoreFault } from "./errors.js";
import { isBlank } from "./format.js";
import { loadSqlite } from "./load-sqlite.js";

/** Opens a database file, or creates it unless `readonly`. Nothing in it is read or written yet. */
export function openDatabase(path: string, readonly: boolean): Database {
  if (!existsSync(dirname(path))) {
    throw new StoreFault(`cannot open ${path}: there is no such folder`);
  }
  return new (loadSqlite())(path, { readonly });
}

/** Opens a consistent read-only view of a store, even while a scheduler writes to it. */
export function openToRead(path: string): Database {
  let db: Database | undefined;
  try {
    db = openDatabase(path, true);
    db.exec("BEGIN");
    if (isBlank(db, path)) throw new StoreFault(`${path} is empty`);
    return db;
  } catch (error) {
    db?.close();
    throw toStoreFault(path, error);
  }
}
