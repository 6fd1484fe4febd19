// Titles and sums above a header are skipped. A row there would be lost silently, so it is an error.

import type { HeaderLine } from "./csv.js";
import { isTotal } from "./data-rows.js";

type Form = "date" | "clock" | "number" | "text" | undefined;

/** How many lines below the header show the forms of its columns. */
const sampleLines = 20;

/**
 * The index of the first line above a header that could be a job, or -1.
 *
 * @param body  the table, from its header on
 */
export function findRowAmong(
  above: readonly string[],
  header: HeaderLine,
  body: string,
  split: (line: string) => readonly string[],
): number {
  const cellsOf = (line: string) => split(line).map((cell) => cell.replaceAll('"', "").trim());
  const rows = body
    .split("\n", sampleLines)
    .filter((line, at) => at > 0 && hasNumbers(line, header))
    .map((line) => cellsOf(line).map(formOf));
  // Below the header of an earlier export, rows may have any columns.
  let hasHeader = false;
  return above.findIndex((line, at) => {
    const fields = cellsOf(line);
    if (hasNumbers(line, header))
      return !isTotal({ line: at + 1, fields }) && (hasHeader || isLikeRows(fields, rows));
    hasHeader ||= fields.filter((name) => name !== "" && header.fields.includes(name)).length > 2;
    return false;
  });
}

/** Most titles have few numbers, and fill few columns. */
function hasNumbers(line: string, { separator, fields }: HeaderLine): boolean {
  if (line.startsWith("#") || (separator === "" && !/^ *\d/.test(line))) return false;
  const cells = line.split(separator || " ").filter((cell) => /[^\s"]/.test(cell));
  const numbers = cells.filter((cell) => /^[\s"]*\d/.test(cell)).length;
  return numbers >= (cells.length < fields.length ? 3 : 2);
}

/** A title has words where the rows have numbers, and a sum lacks their ids or dates. */
function isLikeRows(cells: readonly string[], rows: readonly (readonly Form[])[]): boolean {
  const [first] = rows;
  if (first === undefined) return true;
  const forms = cells.map(formOf);
  // An id and a timestamp make a job, whatever its other columns are.
  if (forms[0] === "number" && cells.some((it) => formOf(it) === "date" && /:\d+:/.test(it)))
    return true;
  const lead = first.findIndex((form) => form !== undefined && form !== "text");
  if (forms[lead] === undefined || (first.includes("date") && !forms.includes("date")))
    return false;
  return forms.every((form, at) => {
    const known = rows.flatMap((row) => row[at] ?? []);
    return !form || known.length === 0 || known.includes(form) || known.includes("text");
  });
}

/** Undefined for a value that any column may have. */
function formOf(cell: string): Form {
  if (/^(?:|-|unknown|none|null|n\/?a|nan|unlimited|partition_limit)$/i.test(cell))
    return undefined;
  if (/^\d+[-/.]\d+[-/.]\d+(?:$|[T ]\d)/.test(cell)) return "date";
  if (/^[\d-]+:[\d:.]+$/.test(cell)) return "clock";
  return /^-?\d\S*(?: [KMGT]i?B?)?$/.test(cell) ? "number" : "text";
}
