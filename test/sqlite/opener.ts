import { sqliteStore } from "../../src/sqlite/index.js";
import { loadSqlite } from "../../src/sqlite/load-sqlite.js";

/** A second process: tries to open each store, and then queries it as the sqlite3 shell would. */
for (const path of process.argv.slice(2)) {
  try {
    sqliteStore(path).close();
    process.stdout.write("opened\n");
  } catch (error) {
    process.stdout.write(`${error}\n`);
  }
  new (loadSqlite())(path).exec("SELECT count(*) FROM calls").close();
}
