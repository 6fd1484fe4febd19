/**
 * Throw it from `start` or `attach` to fail the job at once, whatever its `retries`: for invalid
 * input, for example, which would fail again on every machine.
 */
export class NonRetryableError extends Error {
  override readonly name: string = "NonRetryableError";
}

/** How a process failed. Empty if the member was no process, or did not start. */
export interface Exit {
  /** Of a process that failed. */
  readonly exitCode?: number;
  /** The signal that killed it, such as `"SIGKILL"`. */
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

/** The stores of ganger 0.6 and earlier have the exit only in the error's text. */
export function parseOldExit(error = ""): Exit {
  const [, code, signal] = /^exit (?:(\d+)|(SIG\w+))/.exec(error) ?? [];
  return { ...(code && { exitCode: Number(code) }), ...(signal && { signal }) };
}
