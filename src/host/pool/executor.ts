import type { Member } from "./member.js";

/** The result of `attach` for an attempt that the machine does not know. */
export const notRunning: unique symbol = Symbol("not running");

/** The executor: your code that runs members on machines. */
export interface Workplace<Data> {
  /**
   * Runs a member on its machine. Resolve when it has succeeded, and reject when it has failed or
   * was stopped; either releases its resources. After a crash, the same `key` may be started again.
   */
  readonly start: (member: Member<Data>) => PromiseLike<unknown>;
  /**
   * Reconnects to a member that an earlier process started. Settle like `start`, or resolve to
   * `notRunning` to have it started. Omit it if members do not outlive the process.
   */
  readonly attach?: (member: Member<Data>) => PromiseLike<unknown>;
}
