import { isPlainObject } from "../plain-object.js";

/** One row in the format of any version. */
export interface WrittenRow {
  readonly kind: string;
  readonly row: unknown;
}

/** Migrates a row to the next format. Unknown rows pass unchanged; the result is validated. */
export type Step = (written: WrittenRow) => WrittenRow;

/** Step 1 migrates format 1 to format 2, and so on. Adding a step defines a new format. */
const released: readonly Step[] = [];

/** The format that is written. */
export const currentFormat = released.length + 1;

/** The format in the header. Default: the current one. */
export function formatOf(first: WrittenRow | undefined): number {
  const format = isPlainObject(first?.row) ? first.row["format"] : undefined;
  return typeof format === "number" ? format : currentFormat;
}

/** Migrates a row to the current format. */
export function lift(written: WrittenRow, format: number, steps = released): WrittenRow {
  return steps.slice(format - 1).reduce((row, step) => step(row), written);
}
