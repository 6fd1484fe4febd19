import type { Member } from "./job/member.js";
import type { Pool } from "./pool.js";

/** The result of `attach` for an attempt that the machine does not know. */
export const notRunning: unique symbol = Symbol("not running");

/** The executor, which you pass to `openPool` among its options. */
export interface Workplace<Data, Result = unknown> {
  /**
   * Runs a member on its machine. Resolve to its result when it has succeeded, and reject when it
   * has failed or was stopped; either releases its resources. After a crash, the same `key` may be
   * started again.
   */
  readonly start: (member: Member<Data>) => PromiseLike<Result>;
  /**
   * Reconnects to a member that an earlier process started. Settle like `start`, or resolve to
   * `notRunning` to have it started. Omit it if members do not outlive the process.
   */
  readonly attach?: (member: Member<Data>) => PromiseLike<unknown>;
  /**
   * Called once the pool has recovered its jobs, and before any `start` or `attach`. It lets an
   * executor add and remove machines. The pool calls the function that it returns when it closes.
   */
  readonly connect?: (pool: Pool<Data>) => PromiseLike<() => unknown>;
}
