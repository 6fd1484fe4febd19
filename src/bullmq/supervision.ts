import type { Millis } from "../core/base/time.js";

/** From `runProcess` to its supervisor. */
export interface Order {
  readonly start?: {
    readonly command: readonly string[];
    readonly env: NodeJS.ProcessEnv;
    readonly cwd: string | undefined;
    readonly killAfterMs: Millis;
  };
  readonly stop?: true;
  /** The end of the agent's lease, by `monotonicNow`. */
  readonly killAt?: Millis | undefined;
}

/** From a supervisor: the process id, then the exit code or signal, or why it did not start. */
export interface Report {
  readonly pid?: number | undefined;
  readonly exit?: number | string | null;
  readonly error?: string;
}

/** Signals the process group that `pid` leads, if any of it is left. */
export function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // It has ended.
  }
}
