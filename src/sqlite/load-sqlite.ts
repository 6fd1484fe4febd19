import { createRequire } from "node:module";
import { StoreFault } from "../host/store-fault.js";

type Sqlite = typeof import("better-sqlite3");

/** Loads better-sqlite3, an optional peer dependency that includes its binary since version 13. */
export function loadSqlite(): Sqlite {
  try {
    const sqlite: Sqlite = createRequire(import.meta.url)("better-sqlite3");
    // The first connection loads the binary.
    new sqlite(":memory:").close();
    return sqlite;
  } catch {
    // The package's own error lists every path that it tried, and no remedy.
    throw new StoreFault(
      "a store on disk needs better-sqlite3, which is missing or does not load; run: npm install better-sqlite3@13",
    );
  }
}
