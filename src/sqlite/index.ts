/**
 * Persists a scheduler or a job pool in SQLite. Needs the package `better-sqlite3`.
 *
 * @example
 * ```ts
 * import { defaultConfig } from "ganger/config";
 * import { Scheduler } from "ganger/host";
 * import { sqliteStore } from "ganger/sqlite";
 *
 * const store = sqliteStore("scheduler.db");
 * new Scheduler({ config: defaultConfig() }, { store }).tick();
 * ```
 *
 * @module ganger/sqlite
 */

export { StoreFault } from "../host/store-fault.js";
export { backupStore } from "./backup.js";
export { type History, readHistory, type Stretch } from "./history.js";
export { type SqliteStoreOptions, sqliteStore } from "./sqlite-store.js";
