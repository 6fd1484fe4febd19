import { plural, type RowTally } from "../row-account.js";
import type { Row, Table } from "./csv.js";
import { InputError } from "./input-error.js";

const remark = /^(?:#|```|\(\d+ rows?\)$|sacct: |[-+=]+$)/;
const total = /^(?:(?:grand )?total[es]?|sum(?:a|me)?|somme|gesamt):?$/i;

/** Whether a short row is a comment or a message of the exporting tool. */
export function isRemark({ fields }: Row): boolean {
  return remark.test(fields[0] ?? "");
}

/** Whether a row is labelled as a spreadsheet's sum. */
export function isTotal({ fields }: Row): boolean {
  return total.test(fields.find((field) => field.trim() !== "")?.trim() ?? "");
}

/**
 * Visits the rows that hold data, after checking their length. Remarks, repeated headers and a
 * final row of totals are counted as skipped.
 */
export function forEachDataRow(table: Table, tally: RowTally, visit: (row: Row) => void): void {
  const names = table.header.fields;
  const named = names.reduce((count, name, at) => (name === "" ? count : at + 1), 0);
  const accept = (row: Row): void => {
    const { line, fields } = row;
    const isShort = fields.length < named;
    if (isShort ? isRemark(row) : fields.every((field, at) => field.trim() === names[at])) {
      tally.skip("not-a-job", line);
    } else if (isShort && table.separator === "") {
      throw new InputError("is not aligned with the header; with sacct, use --parsable2", line);
    } else if (isShort || fields.some((field, at) => at >= names.length && field.trim() !== "")) {
      const counts = `has ${plural(fields.length, "field")}, the header ${names.length}`;
      const remedy = isShort ? "complete or delete the row" : "quote fields with a separator";
      throw new InputError(`${counts}; ${remedy}`, line);
    } else visit(row);
  };
  let last: Row | undefined;
  table.forEachRow((row) => {
    if (last !== undefined) accept(last);
    last = row;
  });
  if (last === undefined) return;
  if (isTotal(last)) tally.skip("not-a-job", last.line);
  else accept(last);
}

/** Whether more than `limit` rows pass a test. It is quick, because it disregards quotes. */
export function hasMoreRows(table: Table, limit: number, test: (row: Row) => boolean): boolean {
  const { header, lines } = table;
  if (lines === undefined) return false;
  const hasMore = (counts: (content: string, line: number) => boolean): boolean => {
    let [count, line] = [0, header.line];
    for (const [, content = ""] of lines.text.matchAll(/\n(.*)/g)) {
      line += 1;
      if (counts(content, line)) count += 1;
      if (count > limit) return true;
    }
    return false;
  };
  const passes = (content: string, line: number): boolean => {
    const row = { line, fields: lines.split(content) };
    return row.fields.length === header.fields.length && !isTotal(row) && test(row);
  };
  return hasMore(Boolean) && hasMore(passes);
}
