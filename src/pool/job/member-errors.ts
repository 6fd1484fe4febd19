/**
 * Throw it from `start` or `attach` to fail the job at once, whatever its `retries`: for invalid
 * input, for example, which would fail again on every machine.
 */
export class NonRetryableError extends Error {
  override readonly name: string = "NonRetryableError";
}

/** How a process failed. Empty if the member was no process, or did not start. */
export interface Exit {
  /** The exit code of a process that has failed. */
  readonly exitCode?: number;
  /** The signal that killed the process, such as `"SIGKILL"`. */
  readonly signal?: string;
}

/** The failure of a member's process. */
export class ExitError extends Error {
  constructor(
    message: string,
    readonly exit: Exit,
  ) {
    super(message);
  }
}

/**
 * Reads the exit code or signal from an error's text, the only place where stores of ganger 0.6 and
 * earlier have it.
 */
export function parseOldExit(error = ""): Exit {
  const [, code, signal] = /^exit (?:(\d+)|(SIG\w+))/.exec(error) ?? [];
  return { ...(code && { exitCode: Number(code) }), ...(signal && { signal }) };
}
