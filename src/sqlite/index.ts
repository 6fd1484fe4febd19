export { StoreFault } from "../host/store-fault.js";
export { backupStore } from "./backup.js";
export { type History, readHistory, type Stretch } from "./history.js";
export { type SqliteStoreOptions, sqliteStore } from "./sqlite-store.js";
