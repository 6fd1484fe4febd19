import type { Database } from "better-sqlite3";
import type { Call, Kept, Notes, Store } from "../host/store.js";
import { openToWrite } from "./open.js";
import { callsBetween, listSnapshots, piecesAfter } from "./rows.js";
import { saveSnapshot } from "./save-snapshot.js";

/** What may differ from store to store. */
export interface SqliteStoreOptions {
  /** How many calls one can go back, at least. Default 10,000. */
  readonly history?: number;
  /**
   * `normal`, the default: whatever ends the process, nothing is lost; where the machine loses its
   * power, the last calls may be. `full`: not even then, but each call waits for the disk.
   */
  readonly synchronous?: "normal" | "full";
}

/**
 * A store in a file of SQLite, which is made where there is none. It belongs to this process until
 * it is closed, or the process ends. Throws a `StoreFault` where the file is in use, or no store.
 */
export function sqliteStore(path: string, options: SqliteStoreOptions = {}): Store {
  const { history = 10_000, synchronous = "normal" } = options;
  const { db, close } = openToWrite(path, synchronous);
  const addCall = db.prepare<[number, number, string, string]>(
    "INSERT INTO calls VALUES (?, ?, ?, ?)",
  );
  const setNote = db.prepare<[string, string]>("REPLACE INTO notes VALUES (?, ?)");
  const endNote = db.prepare<[string]>("DELETE FROM notes WHERE key = ?");
  const setTold = db.prepare<[number]>("UPDATE told SET call = ?");
  let last = lastCall(db);

  const add = db.transaction(({ at, requests, effects }: Call, notes: Notes) => {
    addCall.run(last + 1, at, JSON.stringify(requests), JSON.stringify(effects));
    for (const [key, text] of notes) {
      if (text === null) endNote.run(key);
      else setNote.run(key, text);
    }
  });
  const save = db.transaction((pieces: Iterable<string>) => {
    saveSnapshot(db, last, pieces, history);
  });
  return {
    displayName: path,
    load: () => load(db, last),
    append: (call, notes) => {
      add(call, notes);
      last += 1;
    },
    markTold: () => void setTold.run(last),
    saveSnapshot: save,
    close,
  };
}

/** The number of the last call, also where only a snapshot is left of it. */
function lastCall(db: Database): number {
  const last = db.prepare<[], number | null>("SELECT max(call) FROM calls").pluck().get();
  return last ?? listSnapshots(db).at(-1) ?? 0;
}

function load(db: Database, last: number): Kept {
  const latest = listSnapshots(db).at(-1);
  const calls = [...callsBetween(db, latest ?? 0, last)];
  const told = db.prepare<[], number>("SELECT call FROM told").pluck().get();
  const notes = db.prepare<[], [string, string]>("SELECT key, text FROM notes").raw().all();
  return {
    snapshot: latest === undefined ? null : piecesAfter(db, latest),
    calls,
    // All before the last one have been told, or it would not be there.
    untold: calls.length > 0 && told !== last ? 1 : 0,
    notes: new Map(notes),
  };
}
