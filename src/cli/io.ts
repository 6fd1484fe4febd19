import type { Millis } from "../core/base/time.js";
import { escapeControls } from "../protocol/escape-controls.js";

/** What a command uses of its process, so that tests can replace it. */
export interface Io {
  readonly stdout: { write(text: string): unknown; readonly isTTY?: boolean };
  readonly stderr: { write(text: string): unknown; readonly isTTY?: boolean };
  /** A clock for timing and progress; no result depends on it. */
  now(): Millis;
}

/** The exit codes, which the help in program.ts describes to the user. */
export const exitCodes = Object.freeze({
  ok: 0,
  /** A job did not finish, or a check failed. */
  incomplete: 1,
  /** Bad arguments or files. */
  usage: 2,
});

/** A failure that ends a command and is no bug, such as a missing file. `main` prints it. */
export class CommandError extends Error {
  readonly exitCode: number = exitCodes.usage;

  print(io: Io): void {
    printError(io, this.message);
  }
}

/** Prints `data` as JSON, or else `lines`. */
export function printResult(io: Io, json: boolean, data: object, lines: readonly string[]): void {
  const written = json ? [JSON.stringify(data, null, 2)] : lines.map(escapeControls);
  io.stdout.write(written.map((line) => `${line}\n`).join(""));
}

/** Prints a one-line error and returns the exit code 2. */
export function printError(io: Io, message: string): number {
  io.stderr.write(`ganger: ${escapeControls(hidePasswords(message))}\n`);
  return exitCodes.usage;
}

/** Prints warnings, which leave the exit code as it is. */
export function warn(io: Io, warnings: Iterable<string>): void {
  for (const warning of warnings) io.stderr.write(`ganger: warning: ${escapeControls(warning)}\n`);
}

/**
 * Masks passwords in URLs, because a message may repeat a URL that was given in the wrong place.
 */
function hidePasswords(text: string): string {
  return text.replaceAll(/(:\/\/[^:/\s]*:)\S*(?=@)|([?&]password=)[^&\s]*/g, "$1$2***");
}
