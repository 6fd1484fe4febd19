// A process that keeps the store of its argument open until it is killed.
import { sqliteStore } from "../../src/sqlite/index.js";

const store = sqliteStore(process.argv[2]);
console.log("open");
process.stdin.resume().on("end", () => store.close());
