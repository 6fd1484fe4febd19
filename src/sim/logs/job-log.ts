import type { Millis } from "../../core/base/time.js";
import type { Resources } from "../../core/model/resources/resources.js";

/** One job as a log tells it. Equal texts and sizes are the same objects, as there are many. */
export interface LoggedJob {
  /** Where it stands, for messages. */
  readonly line: number;
  /** Null: its place in the order of submission. */
  readonly id: string | number | null;
  /** Counted from any instant; all of a log from the same one. */
  readonly submitAt: Millis;
  readonly runsForMs: Millis;
  readonly runTimeLimitMs?: Millis | undefined;
  readonly recordedWaitMs?: Millis | undefined;
  /** A path below root, such as `research.vision`. */
  readonly queue: string;
  readonly user: string;
  readonly userGroups: readonly string[];
  readonly priority: number;
  /** Of `size` each; null: `size` is all that the job wants, however many nodes that takes. */
  readonly members: number | null;
  readonly size: Resources;
  readonly after: LoggedPrecedence | null;
}

/** Which job was over before another one was thought of. */
export interface LoggedPrecedence {
  readonly id: number;
  /** From its end to the submission; null: not known. */
  readonly thinkMs: Millis | null;
}

/** What is to be played of a log. */
export interface JobLog {
  /** Whose jobs they are, such as `jobs of RICC`. */
  readonly title: string;
  readonly jobs: readonly LoggedJob[];
  /** The calendar time from which `submitAt` counts, if the log has dates. */
  readonly originAt?: Millis | undefined;
  /** How many lines say of a job neither how long it ran nor how much it had. */
  readonly leftOut: number;
}

/** Something is wrong with a log; in one line, with the line of the log where it is known. */
export interface LogFault {
  readonly message: string;
}

/** The run time of a job that has 0: logs round to seconds. */
export const shortestMs = 500;

/**
 * A name for a user or group that the scheduler takes: none begins with a digit, and what no name
 * may have in it is there as `_` and its code. Source: Q-60.
 */
export function nameOf(kind: "user" | "group", text: string): string {
  const strange = kind === "user" ? /[^a-zA-Z0-9:#/_.@-]/gu : /[^a-zA-Z0-9:_.-]/gu;
  const name = text.replaceAll(strange, (found) => `_${found.codePointAt(0)?.toString(16)}`);
  return /^[_a-zA-Z]/.test(name) ? name : `${kind}-${name}`;
}

/** What is known by a key; made where nothing is. */
export function once<Key, Value>(
  known: Map<Key, Value>,
  key: Key,
  make: (key: Key) => Value,
): Value {
  const value = known.get(key) ?? make(key);
  known.set(key, value);
  return value;
}
