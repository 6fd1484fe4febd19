import { type ClassTest, type Piece, parseExpression } from "./expression-syntax.js";

/** A regular expression that is matched in time linear in the text. */
export interface Expression {
  readonly program: readonly Instruction[];
}

/** One step of a program; `next` and `other` are the steps that follow. */
type Instruction =
  | { readonly kind: "take"; readonly test: ClassTest; readonly next: number }
  | { readonly kind: "at"; readonly test: EdgeTest; readonly next: number }
  | { readonly kind: "split"; readonly next: number; readonly other: number }
  | { readonly kind: "match" };

/** An assertion between two characters. Undefined marks the start or end of the text. */
type EdgeTest = (before: string | undefined, after: string | undefined) => boolean;

/** The maximum number of instructions after repetitions are expanded. */
const longestProgram = 2000;

/** Compiles the syntax common to RE2 and ECMAScript; undefined if the pattern is invalid. */
export function compileExpression(text: string): Expression | undefined {
  const piece = parseExpression(text);
  if (piece === undefined) return undefined;
  const program: Instruction[] = [{ kind: "match" }];
  const first = emit(piece, 0, program);
  if (first === undefined) return undefined;
  // The last instruction is the entry point.
  program.push({ kind: "split", next: first, other: first });
  return { program };
}

/**
 * True when some part of the text matches. As in Thompson's algorithm, all paths through the
 * program advance together, so no character is read twice.
 */
export function matches({ program }: Expression, text: string): boolean {
  const characters = [...text];
  let waiting = new Set<number>();
  for (let at = 0; at <= characters.length; at++) {
    const [before, after] = [characters[at - 1], characters[at]];
    // A match may begin at any position.
    waiting.add(program.length - 1);
    const next = new Set<number>();
    for (const step of spread(program, waiting, before, after)) {
      const instruction = program[step];
      if (instruction?.kind === "match") return true;
      if (instruction?.kind !== "take" || after === undefined) continue;
      if (instruction.test(after)) next.add(instruction.next);
    }
    waiting = next;
  }
  return false;
}

/** The epsilon closure: all instructions reachable without consuming a character. */
function spread(
  program: readonly Instruction[],
  from: ReadonlySet<number>,
  before: string | undefined,
  after: string | undefined,
): ReadonlySet<number> {
  const reached = new Set<number>(from);
  // Set iteration also visits entries that are added during the loop.
  for (const step of reached) {
    const instruction = program[step];
    if (instruction?.kind === "split") reached.add(instruction.next).add(instruction.other);
    if (instruction?.kind === "at" && instruction.test(before, after)) {
      reached.add(instruction.next);
    }
  }
  return reached;
}

/**
 * Emits a node that continues at `next`. A program is built from its end, so that step exists
 * already. Returns the node's entry point, or undefined if the program is too long.
 */
function emit(piece: Piece, next: number, program: Instruction[]): number | undefined {
  if (program.length > longestProgram) return undefined;
  switch (piece.kind) {
    case "take":
      return push(program, { kind: "take", test: piece.test, next });
    case "at":
      return push(program, { kind: "at", test: piece.test, next });
    case "sequence":
      return piece.pieces.reduceRight<number | undefined>(
        (after, part) => (after === undefined ? undefined : emit(part, after, program)),
        next,
      );
    case "either": {
      const [left, right] = piece.pieces.map((part) => emit(part, next, program));
      if (left === undefined || right === undefined) return undefined;
      return push(program, { kind: "split", next: left, other: right });
    }
    case "repeat":
      return emitRepeat(piece, next, program);
  }
}

type Repeat = Extract<Piece, { kind: "repeat" }>;

function emitRepeat({ piece, least, most }: Repeat, next: number, program: Instruction[]) {
  let first: number | undefined = next;
  if (most === null) first = emitLoop(piece, next, program);
  else {
    for (let i = least; i < most && first !== undefined; i++) {
      const body: number | undefined = emit(piece, first, program);
      if (body === first) break;
      first = body && push(program, { kind: "split", next: body, other: next });
    }
  }
  for (let i = 0; i < least && first !== undefined; i++) {
    const again = emit(piece, first, program);
    if (again === first) break; // The piece emits no steps, however often it is repeated.
    first = again;
  }
  return first;
}

function emitLoop(piece: Piece, next: number, program: Instruction[]): number | undefined {
  const loop = push(program, { kind: "split", next, other: next });
  const body = emit(piece, loop, program);
  if (body !== undefined) program[loop] = { kind: "split", next: body, other: next };
  return body === undefined ? undefined : loop;
}

function push(program: Instruction[], instruction: Instruction): number {
  return program.push(instruction) - 1;
}
