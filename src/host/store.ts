import { argumentError } from "../core/base/fail.js";
import type { Millis } from "../core/base/time.js";
import type { Request } from "../core/contract/input.js";
import type { Effect } from "../core/contract/response.js";

/** One call of the scheduler: its requests and effects. It survives `JSON.stringify`. */
export interface Call {
  /** The time of the call, in ms. */
  readonly at: Millis;
  /** The call's requests, without releases that were ignored because they named another attempt. */
  readonly requests: readonly Request[];
  /** The decisions that the call reported, in order. */
  readonly effects: readonly Effect[];
  /**
   * How the call changed the state, as opaque text. It restores decisions that emit no effect, such
   * as reservations. Only the calls after the latest snapshot need it.
   */
  readonly changes?: string;
  /** The work budget of a call that ended early, with which a replay ends at the same point. */
  readonly maxAttempts?: number;
}

/** The host's own key-value data, persisted atomically with a call. Null deletes a key. */
export type Notes = ReadonlyMap<string, string | null>;

/** The persisted contents of a store. */
export interface Kept {
  /** The chunks of the latest snapshot, as `restore` takes them; null if there is none. */
  readonly snapshot: Iterable<string> | null;
  /** The calls after the snapshot, in order. */
  readonly calls: readonly Call[];
  /** How many of the last calls may not have been delivered to listeners. */
  readonly untold: number;
  /** The latest value of each note. */
  readonly notes: ReadonlyMap<string, string>;
}

/**
 * Persistent storage for a scheduler. Each method is atomic, or fails. All but `load` may return a
 * promise; the next one is then called only after it has settled.
 */
export interface Store {
  /** How error messages name the store, for example by its path. */
  readonly displayName?: string;
  /** Aborted if the store can take no more writes, as when its lock is lost. A pool then fails. */
  readonly signal?: AbortSignal;
  /**
   * Returns the contents. It must be synchronous: an asynchronous store reads them when it opens.
   */
  readonly load: () => Kept;
  /** Persists a call with its notes. All earlier calls have been delivered. */
  readonly append: (call: Call, notes: Notes) => void;
  /** Marks the last call as delivered. It need not wait for the disk. */
  readonly markTold: () => void;
  /** Persists a whole state, after which `load` needs no earlier call or snapshot. */
  readonly saveSnapshot: (pieces: Iterable<string>) => void;
  /** Releases files and locks. */
  readonly close: () => void;
}

/** Throws if a `store` option holds something else, such as a path or a promise. */
export function checkStoreOption(caller: string, store: Store | undefined): void {
  if (!store || typeof store.load === "function") return;
  throw argumentError(caller, "store", "a store such as sqliteStore(path)", store);
}

/** Whether a store's method has returned a promise. */
export function isPromiseLike(result: unknown): result is PromiseLike<unknown> {
  return typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then === "function";
}

/** The minimum length of each chunk but the last, in characters. */
const chunkLength = 1 << 18;

/** Joins the lines of a snapshot into chunks, because one row per line is slow. */
export function* joinPieces(pieces: Iterable<string>): Generator<string, void, undefined> {
  let waiting = "";
  for (const piece of pieces) {
    waiting += piece;
    if (waiting.length < chunkLength) continue;
    yield waiting;
    waiting = "";
  }
  yield waiting;
}
