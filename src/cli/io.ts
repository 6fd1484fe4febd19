import type { Millis } from "../core/base/time.js";
import { escapeControls } from "../protocol/escape-controls.js";

/** Where a command writes and what it sees of the machine; files apart. */
export interface Io {
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown; readonly isTTY?: boolean };
  /** A clock for timing and progress; no result depends on it. */
  now(): Millis;
}

/** What a command leaves to the shell. */
export const exitCodes = Object.freeze({
  ok: 0,
  /** Not every application was done, a promise was broken, or a file has errors. */
  incomplete: 1,
  /** Bad arguments or files. */
  misuse: 2,
});

/** Writes an answer: lines for people, or the data behind them for programs. */
export function tell(io: Io, json: boolean, data: object, lines: readonly string[]): void {
  const written = json ? [JSON.stringify(data, null, 2)] : lines.map(escapeControls);
  io.stdout.write(written.map((line) => `${line}\n`).join(""));
}

/** One clear line on stderr, and the exit code that goes with it. */
export function complain(io: Io, message: string): number {
  io.stderr.write(`ganger: ${escapeControls(message)}\n`);
  return exitCodes.misuse;
}

/** Writes each warning as one line on stderr. */
export function warn(io: Io, warnings: Iterable<string>): void {
  for (const warning of warnings) io.stderr.write(`ganger: warning: ${escapeControls(warning)}\n`);
}
