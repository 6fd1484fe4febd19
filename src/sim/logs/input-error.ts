import { escapeControls } from "../../protocol/escape-controls.js";

/** An error in an input file: one line, with the line number if it is known. */
export interface LogFault {
  /** What is wrong, for people. */
  readonly message: string;
}

/** Stops a reader. Every exported reader turns it into a result with `catchInputError`. */
export class InputError extends Error {
  constructor(message: string, line?: number) {
    super(line === undefined ? message : `line ${line}: ${message}`);
  }
}

/** Runs a reader and returns its `InputError`, if any, as data. */
export function catchInputError<Value>(read: () => Value): Value | (LogFault & { ok: false }) {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return { ok: false, message: escapeControls(error.message) };
  }
}
