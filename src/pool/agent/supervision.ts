import type { Millis } from "../../core/base/time.js";

/** A message from `runProcess` to its supervisor. One with only `killAt` renews the lease. */
export interface Order {
  readonly start?: {
    readonly command: readonly string[];
    readonly env: NodeJS.ProcessEnv;
    readonly cwd: string | undefined;
    readonly killAfterMs: Millis;
    /** The value of `tagVariable` for its processes. */
    readonly tag: string;
  };
  readonly stop?: true;
  /** The end of the agent's lease, by `monotonicNow`. Absent without a lease. */
  readonly killAt?: Millis | undefined;
}

/**
 * What a supervisor reports, in parts: the command's process id and then its exit, or why it did
 * not start.
 */
export interface Report {
  readonly pid?: number | undefined;
  /** An exit code, the name of a signal, or text if the supervisor stopped the command. */
  readonly exit?: number | string | null;
  /** Whether the supervisor had to stop processes that outlived the command. */
  readonly hasLeftovers?: boolean;
  readonly error?: string;
}
