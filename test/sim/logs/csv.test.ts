import { expect, test } from "vitest";
import { findHeader, openTable } from "../../../src/sim/logs/csv.js";
import { slow } from "../../support/tiers.js";

/** Each row below the header `a`, `b` as `LINE:FIELD/FIELD`. */
function rowsOf(text: string): string[] {
  const table = openTable(text, findHeader(text, ["a", "b"]));
  expect(table.header.fields).toEqual(["a", "b"]);
  const rows: string[] = [];
  table.forEachRow(({ line, fields }) => rows.push(`${line}:${fields.join("/")}`));
  return rows;
}

test.each([
  ["commas", "a,b\n1,2\n", ["2:1/2"]],
  ["bars", "a|b\n1|2,5", ["2:1/2,5"]],
  ["semicolons", "a;b\n1;2,5", ["2:1/2,5"]],
  ["tabs and Windows line ends", "a\tb\r\n1\t\r\n\t2", ["2:1/", "3:/2"]],
  ["mixed line ends", "a,b\r1,2\n3,4\r\n", ["2:1/2", "3:3/4"]],
  ["quotes", '"a", "b"\n"x, ""y""",2\n3,4', ['2:x, "y"/2', "3:3/4"]],
  ["a line break in quotes", 'a,b\r\n"x\n\ny",2\r\n3,4', ["2:x\n\ny/2", "5:3/4"]],
  ["a quote within a field", 'a,b\n5" disk,2', ['2:5" disk/2']],
  ["blank rows", "a,b\n\n , \n  \n1,2\n\n", ["5:1/2"]],
  ["a title", 'Jobs, "March, April\n\na;b\n1;2', ["4:1/2"]],
  ["a declared separator", "\ufeffsep=^\na^b\n1^2", ["3:1/2"]],
  ["a duration wider than its column", "  a   b\n--- ---\n10:00   2", ["3:10:00/2"]],
  ["fixed widths", "a      b\n--- ----\nx y    2\né     3", ["3:x y/2", "4:é/3"]],
])("%s", (_, text, rows) => {
  expect(rowsOf(text)).toEqual(rows);
});

test.each([
  ['a,b\n\n1,"2\n3,4\n', "line 3, column 2: a quote is not closed"],
  ['a,b\n1,"x\n2,y\n3,"z"\n', "line 2: a quote is not closed"],
  ["", "is empty"],
])("%j is rejected", (text, message) => {
  expect(() => rowsOf(text)).toThrow(message);
});

test("L-25 a long table full of quotes is read in one pass", slow, () => {
  expect(rowsOf(`a,b\n${'"1",\n'.repeat(50_000)}`).at(-1)).toBe("50001:1/");
});
