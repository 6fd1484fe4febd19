import type { Millis } from "../core/base/time.js";
import type { Request } from "../core/contract/input.js";
import type { Effect } from "../core/contract/response.js";

/** One call of the scheduler: what it was told, and what it said. */
export interface Call {
  readonly at: Millis;
  readonly requests: readonly Request[];
  readonly effects: readonly Effect[];
}

/**
 * What a host wants to remember together with a call: texts under keys of its own. A later text
 * takes the place of an earlier one, and null ends it.
 */
export type Notes = ReadonlyMap<string, string | null>;

/** What a store gives back after a restart. */
export interface Kept {
  /** The pieces of the latest snapshot, as `restore` takes them; null: there is none yet. */
  readonly snapshot: Iterable<string> | null;
  /** What came after the snapshot, in order. */
  readonly calls: readonly Call[];
  /** How many of the last calls may not have been told to anybody. */
  readonly untold: number;
  /** The latest text under each key. */
  readonly notes: ReadonlyMap<string, string>;
}

/**
 * Where a scheduler keeps what must outlive its process. Each method has done its work, all of it
 * or nothing, when it returns. It throws what keeps it from that.
 */
export interface Store {
  /** How error messages name the store, for example by its path. */
  readonly displayName?: string;
  readonly load: () => Kept;
  /** Keeps a call, with the notes that belong to it. All calls before it have been told. */
  readonly append: (call: Call, notes: Notes) => void;
  /** Marks all that is kept as told. */
  readonly markTold: () => void;
  /** Keeps a whole state. Calls before it are not needed any more to go on. */
  readonly saveSnapshot: (pieces: Iterable<string>) => void;
  /** Lets go of files and the like. Nothing is kept afterwards. */
  readonly close: () => void;
}
