// Parses a regular expression into a syntax tree, which `expression.ts` compiles and matches. The
// filters of placement rules use such expressions to select users and groups. JavaScript's own
// `RegExp` backtracks and can take exponential time, so the core has a matcher that takes linear
// time. As in RE2, lookaround and backreferences are not supported.
//
// `Reader` is a recursive descent parser, with one method for each rule of this grammar:
// - either: one or more sequences, separated by `|`;
// - sequence: any number of atoms, each with an optional repetition (`*`, `+`, `?` or `{2,5}`);
// - atom: a group `(…)`, a class `[…]`, an escape such as `\d`, one of `.^$`, or a literal.
//
// For example, `^ab+` becomes a sequence of three pieces: `at` the start of the text, `take` an
// "a", and `repeat` at least once the piece that takes a "b".

import { escapedClass, escapedEdge, namedClass, within } from "./expression-classes.js";

/** Whether a character belongs to a class. */
export type ClassTest = (character: string) => boolean;

/** A node of a regular expression's syntax tree. */
export type Piece =
  /** Consumes one character that passes the test. */
  | { readonly kind: "take"; readonly test: ClassTest }
  /**
   * Consumes nothing, but tests the characters on both sides of a position, as `^` does. Undefined
   * stands for the start or the end of the text.
   */
  | {
      readonly kind: "at";
      readonly test: (before: string | undefined, after: string | undefined) => boolean;
    }
  /** Matches the pieces one after the other. Without pieces, it matches the empty text. */
  | { readonly kind: "sequence"; readonly pieces: readonly Piece[] }
  /** Matches one of two alternatives. */
  | { readonly kind: "either"; readonly pieces: readonly [Piece, Piece] }
  /** Matches a piece from `least` to `most` times. */
  | {
      readonly kind: "repeat";
      readonly piece: Piece;
      readonly least: number;
      /** Null: unbounded. */
      readonly most: number | null;
    };

const maxLength = 2000;
/** The largest number in a repetition such as `{2,5}`. */
const maxRepeats = 1000;
/** How deeply groups may be nested. This bounds the recursion of the parser. */
const maxDepth = 250;

/** A syntax error. Caught within this file. */
class Malformed extends Error {}

/** Parses a pattern; undefined if it is invalid or unsupported. */
export function parseExpression(text: string): Piece | undefined {
  if (text.length > maxLength) return undefined;
  try {
    return new Reader(text).readAll();
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

/** Each `read…` method consumes its part, or throws `Malformed`. */
class Reader {
  /** The index of the next character to read. */
  private at = 0;
  private depth = 0;
  /** Whether the flag `i` is in force. */
  private ignoresCase = false;
  /** Whether the flag `s` is in force. */
  private dotMatchesNewline = false;
  /** The pattern, split into code points. */
  private readonly characters: readonly string[];

  constructor(text: string) {
    this.characters = [...text];
  }

  readAll(): Piece {
    const piece = this.readEither();
    // Only a `)` without a group makes `readEither` stop before the end.
    if (this.at < this.characters.length) throw new Malformed("unexpected )");
    return piece;
  }

  private readEither(): Piece {
    let piece = this.readSequence();
    while (this.skip("|")) piece = { kind: "either", pieces: [piece, this.readSequence()] };
    return piece;
  }

  private readSequence(): Piece {
    const pieces: Piece[] = [];
    for (let next = this.peek(); next !== undefined; next = this.peek()) {
      if (next === "|" || next === ")") break;
      pieces.push(this.readRepeat(this.readAtom()));
    }
    return { kind: "sequence", pieces };
  }

  /** Reads the repetition that follows `piece`. */
  private readRepeat(piece: Piece): Piece {
    const bounds = this.readBounds();
    if (bounds === undefined) return piece;
    // A `?` makes the repetition lazy, as in `a+?`. That matches the same texts, so it is ignored.
    this.skip("?");
    // As in RE2, a repetition cannot be repeated without a group: `a**` and `a+{2}` are invalid.
    if (/^[*+?]$/.test(this.peek() ?? "") || this.readBounds() !== undefined) {
      throw new Malformed("nested repetition");
    }
    return { kind: "repeat", piece, ...bounds };
  }

  /**
   * Reads `*`, `+`, `?`, `{n}`, `{n,}` or `{n,m}`. Returns undefined, and consumes nothing, if none
   * of them comes next.
   */
  private readBounds(): { least: number; most: number | null } | undefined {
    if (this.skip("*")) return { least: 0, most: null };
    if (this.skip("+")) return { least: 1, most: null };
    if (this.skip("?")) return { least: 0, most: 1 };
    // Only the next 30 characters are copied, which is ample for a count of at most `maxRepeats`.
    // For `{2,5}`, `first` is "2", `comma` is "," and `last` is "5". An absent part is empty.
    const [all, first, comma, last] =
      /^\{([0-9]+)(,?)([0-9]*)\}/.exec(this.characters.slice(this.at, this.at + 30).join("")) ?? [];
    if (all === undefined || (comma === "" && last !== "")) return undefined;
    this.at += all.length;
    const least = Number(first);
    let most: number | null = least;
    if (comma !== "") most = last === "" ? null : Number(last);
    if (Math.max(least, most ?? 0) > maxRepeats || (most !== null && most < least)) {
      throw new Malformed("invalid repetition count");
    }
    return { least, most };
  }

  private readAtom(): Piece {
    const character = this.next();
    switch (character) {
      case "(":
        return this.readGroup();
      case "[":
        return this.readClass();
      case ".":
        return this.dotMatchesNewline ? take(() => true) : take((other) => other !== "\n");
      case "^":
        return { kind: "at", test: (before) => before === undefined };
      case "$":
        return { kind: "at", test: (_, after) => after === undefined };
      case "\\":
        return this.readEscape();
      case "*":
      case "+":
      case "?":
        throw new Malformed("nothing to repeat");
      default:
        if (character === "{") this.refuseBounds();
        return this.literal(character);
    }
  }

  /**
   * Throws if the `{` that was just read begins a repetition, because nothing precedes it that
   * could be repeated. Any other `{` is a literal.
   */
  private refuseBounds(): void {
    this.at -= 1;
    if (this.readBounds() !== undefined) throw new Malformed("nothing to repeat");
    this.at += 1;
  }

  /** Reads a group after its `(`. Flags that are set inside it end with it. */
  private readGroup(): Piece {
    this.depth += 1;
    if (this.depth > maxDepth) throw new Malformed("nested too deeply");
    const { ignoresCase, dotMatchesNewline } = this;
    // A bare `(?i)` has no content, and its flags are not restored: they stay in force for the
    // enclosing group.
    if (this.skip("?") && this.readGroupPrefix()) {
      this.depth -= 1;
      return { kind: "sequence", pieces: [] };
    }
    const piece = this.readEither();
    if (!this.skip(")")) throw new Malformed("unclosed group");
    this.ignoresCase = ignoresCase;
    this.dotMatchesNewline = dotMatchesNewline;
    this.depth -= 1;
    return piece;
  }

  /**
   * Reads what follows `(?`: a name as in `(?P<name>…)`, or flags as in `(?i-s:…)` and `(?i)`,
   * which it applies. A name is ignored, because nothing is captured.
   *
   * @returns true for the form `(?i)`, whose `)` has then been consumed
   */
  private readGroupPrefix(): boolean {
    // A prefix of more than 80 characters is not supported.
    const rest = this.characters.slice(this.at, this.at + 80).join("");
    const named = /^P?<[A-Za-z_][A-Za-z0-9_]*>/.exec(rest);
    if (named !== null) {
      this.at += named[0].length;
      return false;
    }
    // In `(?i-s:`, `on` is "i", `off` is "s", and `end` is ":". In `(?i)`, `end` is ")".
    const [all, on = "", off = "", end] = /^([is]*)(?:-([is]+))?([:)])/.exec(rest) ?? [];
    if (all === undefined) throw new Malformed("unsupported group");
    this.at += all.length;
    this.ignoresCase = (this.ignoresCase || on.includes("i")) && !off.includes("i");
    this.dotMatchesNewline = (this.dotMatchesNewline || on.includes("s")) && !off.includes("s");
    return end === ")";
  }

  /** Reads a class such as `[^a-z_]`, after its `[`. */
  private readClass(): Piece {
    const isNegated = this.skip("^");
    const tests: ClassTest[] = [];
    // A `]` in the first position is a literal, and does not close the class.
    for (let isFirst = true; isFirst || this.peek() !== "]"; isFirst = false) {
      tests.push(this.readClassItem());
    }
    this.next();
    const { ignoresCase } = this;
    const isListed: ClassTest = (character) => tests.some((test) => test(character));
    return take((character) => {
      const found = ignoresCase ? casesOf(character).some(isListed) : isListed(character);
      return found !== isNegated;
    });
  }

  /** Reads one item of a class: `[:alpha:]`, `[:^alpha:]`, `\d`, a range, or one character. */
  private readClassItem(): ClassTest {
    // The longest named class, `[:^xdigit:]`, fits in 12 characters.
    const named = /^\[:(\^?)([a-z]+):\]/.exec(
      this.characters.slice(this.at, this.at + 12).join(""),
    );
    if (named !== null) {
      const test = namedClass(named[2] ?? "");
      if (test === undefined) throw new Malformed("unknown character class");
      this.at += named[0].length;
      return named[1] === "" ? test : (character) => !test(character);
    }
    const second = this.characters[this.at + 1] ?? "";
    const escaped = this.peek() === "\\" ? escapedClass(second) : undefined;
    if (escaped !== undefined) {
      this.at += 2;
      return escaped;
    }
    const first = this.readClassCharacter();
    // A `-` directly before the closing `]` is a literal, and makes no range.
    if (this.peek() !== "-" || this.characters[this.at + 1] === "]") return within(first, first);
    this.next();
    const last = this.readClassCharacter();
    if (last < first) throw new Malformed("reversed range");
    return within(first, last);
  }

  private readClassCharacter(): string {
    const character = this.next();
    return character === "\\" ? this.readEscapedCharacter() : character;
  }

  /** Reads what follows a backslash: a class such as `\d`, an anchor such as `\b`, or a literal. */
  private readEscape(): Piece {
    const next = this.peek() ?? "";
    const test = escapedClass(next);
    const edge = escapedEdge(next);
    if (test !== undefined) {
      this.next();
      return take(test);
    }
    if (edge === undefined) return this.literal(this.readEscapedCharacter());
    this.next();
    return { kind: "at", test: edge };
  }

  /**
   * Reads the literal after a backslash: a control character such as `\n`, or an ASCII character
   * that stands for itself. Other letters and digits are invalid, which rules out backreferences.
   */
  private readEscapedCharacter(): string {
    const character = this.next();
    const control = { t: "\t", n: "\n", r: "\r", f: "\f", v: "\v" }[character];
    if (control !== undefined) return control;
    if (/[A-Za-z0-9]/.test(character) || character > "\x7f") throw new Malformed("invalid escape");
    return character;
  }

  private literal(character: string): Piece {
    const cases = this.ignoresCase ? casesOf(character) : [character];
    return take((other) => cases.includes(other));
  }

  private peek(): string | undefined {
    return this.characters[this.at];
  }

  private next(): string {
    const character = this.characters[this.at];
    if (character === undefined) throw new Malformed("unexpected end");
    this.at += 1;
    return character;
  }

  /** Consumes the next character if it is the given one, and returns whether it was. */
  private skip(character: string): boolean {
    if (this.peek() !== character) return false;
    this.at += 1;
    return true;
  }
}

function take(test: ClassTest): Piece {
  return { kind: "take", test };
}

function casesOf(character: string): string[] {
  return [character, character.toLowerCase(), character.toUpperCase()];
}
