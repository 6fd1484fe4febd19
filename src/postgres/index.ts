/**
 * Persists a scheduler or a job pool in PostgreSQL 14 or later, and elects one of several processes
 * as the leader. Needs the package `pg`.
 *
 * @example
 * ```ts
 * import { openPool } from "ganger/host";
 * import { postgresStore } from "ganger/postgres";
 *
 * const store = await postgresStore("postgres://localhost/jobs");
 * const pool = await openPool({ store, start: async ({ key }) => console.log(key) });
 * await pool.close();
 * ```
 *
 * @module ganger/postgres
 */

export { type PostgresStore, type PostgresStoreOptions, postgresStore } from "./postgres-store.js";
