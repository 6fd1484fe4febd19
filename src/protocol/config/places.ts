import { EVENT_ID, type Event, SCALAR_STYLE, type ScalarEvent } from "js-yaml";
import type { Position } from "./issue.js";

/** A parser event that starts a YAML node. */
export type PartEvent = Extract<Event, { readonly anchorStart: number }>;

/** The header of a block scalar, up to the end of its line. */
const blockMark = /[|>][-+\d]*(?:[ \t]+#.*)?\s*$/;

/** Converts offsets to positions. Must be queried in text order. */
export class Places {
  private line = 1;
  private lineStart = 0;
  private nextLine: number;
  private last = 0;
  /** The spaces that were added to each line. */
  private readonly padding: readonly number[];

  /** @param written  the text before its continued lines were indented, to which positions refer */
  constructor(
    readonly text: string,
    written: string,
  ) {
    this.nextLine = lineAfter(text, 0);
    const [after, before] = text === written ? [[], []] : [text.split("\n"), written.split("\n")];
    this.padding = after.map((line, i) => line.length - (before[i]?.length ?? 0));
  }

  /** The written position of a line and column of `text`. */
  at(line: number, column: number): Position {
    return { line, column: column - (this.padding[line - 1] ?? 0) };
  }

  /** The start of a node, including its quotes or block header. */
  of(event: PartEvent): Position {
    this.last = this.offsetOf(event);
    while (this.nextLine <= this.last) {
      this.line += 1;
      this.lineStart = this.nextLine;
      this.nextLine = lineAfter(this.text, this.nextLine);
    }
    return this.at(this.line, this.last - this.lineStart + 1);
  }

  private offsetOf(event: PartEvent): number {
    if (event.type === EVENT_ID.ALIAS) return event.anchorStart - 1;
    return event.type === EVENT_ID.SCALAR ? this.offsetOfScalar(event) : event.start;
  }

  private offsetOfScalar({ style, valueStart }: ScalarEvent): number {
    // An omitted value has the position of its key.
    if (valueStart < 0) return this.last;
    if (style === SCALAR_STYLE.PLAIN) return valueStart;
    if (style === SCALAR_STYLE.SINGLE_QUOTED || style === SCALAR_STYLE.DOUBLE_QUOTED) {
      return valueStart - 1;
    }
    const line = this.text.lastIndexOf("\n", valueStart - 2) + 1;
    return line + this.text.slice(line, valueStart).search(blockMark);
  }
}

/** The offset of the next line; Infinity if there is none. */
function lineAfter(text: string, offset: number): number {
  const end = text.indexOf("\n", offset);
  return end < 0 ? Number.POSITIVE_INFINITY : end + 1;
}
