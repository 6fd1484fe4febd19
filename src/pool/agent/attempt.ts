import type { Millis } from "../../core/base/time.js";
import type { Member } from "../job/member.js";
import type { Exit } from "../job/member-errors.js";

// What goes into an attempt, and what comes out of it. Processes of different releases exchange
// these types, so only add to them.

/** A member on an agent, as `run` receives it. */
export interface AgentMember<Data> extends Member<Data> {
  /** Appends text to this attempt's log, as it is: end a line with `"\n"`. */
  readonly log: (text: string) => void;
}

/** The part of a member that is JSON. */
export type SentMember = Omit<Member<unknown>, "signal" | "checkpointed">;

/** The order to start an attempt. */
export interface Start {
  readonly member: SentMember;
  /** The scheduler's time when it sent this order. */
  readonly at: Millis;
  /** The `MASTER_PORT` of its gang. */
  readonly port?: number | undefined;
}

/** How an attempt ended. */
export interface Outcome {
  /** The member's result, as JSON text. */
  readonly result?: string | undefined;
  /** Why its result was not kept. */
  readonly dropped?: string | undefined;
  /** What its user should know, although it succeeded. */
  readonly warning?: string | undefined;
  /** Why the attempt failed. Absent if it succeeded. */
  readonly error?: string;
  /** False if the member has thrown a `NonRetryableError`. Default true. */
  readonly isRetryable?: boolean;
  readonly exit?: Exit | undefined;
}

/** The reply to `log`. */
export interface LogPage {
  readonly text: string;
  /** The next offset. Absent if no file can be read: `text` is then the tail in the database. */
  readonly next?: number;
  /** Whether more of the log can be read at once, from `next`. */
  readonly hasMore?: boolean;
  /** Whether `text` only marks bytes that are lost. */
  readonly isGap?: boolean;
}

/** A destination of one attempt's output. */
export interface LogWriter {
  append(text: string): void;
  end(): unknown;
}
