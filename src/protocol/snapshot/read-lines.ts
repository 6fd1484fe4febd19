/** A line of chunked text. */
export interface Line {
  /** Counted from 1. */
  readonly number: number;
  /** Undefined if the line is too long, or a chunk is not a string. */
  readonly text: string | undefined;
}

/** The maximum length of a line, in UTF-16 code units. */
const longest = 2 ** 28;

/** Splits chunks into lines. Stops at the first unreadable line. */
export function* readLines(pieces: Iterable<unknown>): Generator<Line, void, undefined> {
  let number = 1;
  let text = "";
  for (const piece of pieces) {
    const parts = typeof piece === "string" ? piece.split("\n") : [undefined];
    for (const [i, part] of parts.entries()) {
      if (i > 0) {
        yield { number, text };
        number += 1;
        text = "";
      }
      if (part === undefined || text.length + part.length > longest) {
        return yield { number, text: undefined };
      }
      text += part;
    }
  }
  yield { number, text };
}
