import { escapedClass, escapedEdge, namedClass, within } from "./expression-classes.js";

/** Whether a character belongs to a class. */
export type ClassTest = (character: string) => boolean;

/** A node of a regular expression's syntax tree. */
export type Piece =
  | { readonly kind: "take"; readonly test: ClassTest }
  | {
      readonly kind: "at";
      readonly test: (before: string | undefined, after: string | undefined) => boolean;
    }
  | { readonly kind: "sequence"; readonly pieces: readonly Piece[] }
  | { readonly kind: "either"; readonly pieces: readonly [Piece, Piece] }
  | {
      readonly kind: "repeat";
      readonly piece: Piece;
      readonly least: number;
      /** Null: unbounded. */
      readonly most: number | null;
    };

/** Limits on pattern length, repetition counts and group nesting. */
const maxLength = 2000;
const maxRepeats = 1000;
const maxDepth = 250;

/** A syntax error. Caught within this file. */
class Malformed extends Error {}

/** Parses a pattern; undefined if it is invalid or uses lookaround or backreferences. */
export function parseExpression(text: string): Piece | undefined {
  if (text.length > maxLength) return undefined;
  try {
    return new Reader(text).readAll();
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

class Reader {
  private at = 0;
  private depth = 0;
  private ignoresCase = false;
  private dotMatchesNewline = false;
  private readonly characters: readonly string[];

  constructor(text: string) {
    this.characters = [...text];
  }

  readAll(): Piece {
    const piece = this.readEither();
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

  private readRepeat(piece: Piece): Piece {
    const bounds = this.readBounds();
    if (bounds === undefined) return piece;
    this.skip("?"); // A lazy one matches the same texts.
    if (/^[*+?]$/.test(this.peek() ?? "") || this.readBounds() !== undefined) {
      throw new Malformed("nested repetition");
    }
    return { kind: "repeat", piece, ...bounds };
  }

  private readBounds(): { least: number; most: number | null } | undefined {
    if (this.skip("*")) return { least: 0, most: null };
    if (this.skip("+")) return { least: 1, most: null };
    if (this.skip("?")) return { least: 0, most: 1 };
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

  /** A brace is a literal unless it forms a repetition count. */
  private refuseBounds(): void {
    this.at -= 1;
    if (this.readBounds() !== undefined) throw new Malformed("nothing to repeat");
    this.at += 1;
  }

  private readGroup(): Piece {
    this.depth += 1;
    if (this.depth > maxDepth) throw new Malformed("nested too deeply");
    const { ignoresCase, dotMatchesNewline } = this;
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

  /** Reads the flags after `(?`. Returns true if they apply to the rest of the enclosing group. */
  private readGroupPrefix(): boolean {
    const rest = this.characters.slice(this.at, this.at + 80).join("");
    const named = /^P?<[A-Za-z_][A-Za-z0-9_]*>/.exec(rest);
    if (named !== null) {
      this.at += named[0].length;
      return false;
    }
    const [all, on = "", off = "", end] = /^([is]*)(?:-([is]+))?([:)])/.exec(rest) ?? [];
    if (all === undefined) throw new Malformed("unsupported group");
    this.at += all.length;
    this.ignoresCase = (this.ignoresCase || on.includes("i")) && !off.includes("i");
    this.dotMatchesNewline = (this.dotMatchesNewline || on.includes("s")) && !off.includes("s");
    return end === ")";
  }

  private readClass(): Piece {
    const isNegated = this.skip("^");
    const tests: ClassTest[] = [];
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

  private readClassItem(): ClassTest {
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

  /** Reads an escaped literal. Letters and digits are invalid here. */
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
