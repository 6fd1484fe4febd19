// Titles and sums above a table's header are skipped. A job there would be lost silently, as
// happens after `sort` or when two exports are joined, so it is an error. The reader of the rows
// decides: a line that it can read as a job is no title. Rows of an export with other columns are
// beyond that reader, and are recognized by the header above them, or by their id and timestamp.

import type { HeaderLine, Row, Table } from "./csv.js";
import { isTotal } from "./data-rows.js";
import { catchInputError, InputError } from "./input-error.js";

/**
 * Throws if a line above the header is a row of the table.
 *
 * @param isData  reads a line as a row; it may also throw an `InputError` to say no
 */
export function refuseRowsAbove(
  { header, above = [] }: Table,
  isData: (row: Row) => boolean,
): void {
  const row = above.find((each) => !isTotal(each) && catchInputError(() => isData(each)) === true);
  if (row !== undefined) throw dataAbove(header, row);
}

/** Throws if a line above the header is a row of an export that has other columns. */
export function refuseOtherExports(header: HeaderLine, above: readonly Row[]): void {
  let hasHeader = false;
  for (const row of above) {
    const cells = row.fields.filter((cell) => cell !== "");
    const numbers = cells.filter((cell) => /^\d/.test(cell)).length;
    const hasIdAndTime = /^\d+[\w+.]*$/.test(row.fields[0] ?? "") && cells.some(isTimestamp);
    const minNumbers = cells.length < header.fields.length ? 3 : 2;
    if (numbers < minNumbers)
      hasHeader ||= cells.filter((name) => header.fields.includes(name)).length > 2;
    else if ((hasHeader || hasIdAndTime) && !isTotal(row)) throw dataAbove(header, row);
  }
}

function isTimestamp(cell: string): boolean {
  return /^\d+[-/.]\d+[-/.]\d+[T ]\d+:\d+:/.test(cell);
}

function dataAbove(header: Row, { line }: Row): InputError {
  const remedy = "put the header first, join only exports with the same columns, or delete titles";
  return new InputError(`has data above the header in line ${header.line}; ${remedy}`, line);
}
