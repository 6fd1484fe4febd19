import { createRequire } from "node:module";
import { StoreFault } from "../host/store-fault.js";
import { errorCode } from "./errors.js";

type Sqlite = typeof import("better-sqlite3");

/** Loads better-sqlite3, an optional peer dependency. */
export function loadSqlite(): Sqlite {
  try {
    const sqlite: Sqlite = createRequire(import.meta.url)("better-sqlite3");
    return sqlite;
  } catch (error) {
    if (errorCode(error) !== "MODULE_NOT_FOUND") throw error;
    throw new StoreFault("a store on disk needs a package: npm install better-sqlite3@12");
  }
}
