import { expect, test } from "vitest";
import { compareOutcomes } from "./outcome-table.mjs";

const rows = (figures: object, name = "outage") => [{ name, figures }];

test.each([
  ["failed jobs", 0, 0, "0"],
  ["failed jobs", 0, 1, "0 -> 1 WORSE"],
  ["failed jobs", 5, 0, "5 -> 0"],
  ["mean wait h", 10, 11, "10 -> 11"],
  ["mean wait h", 10, 11.1, "10 -> 11.1 WORSE"],
  ["mean wait h", 10, null, "10 -> - WORSE"],
  ["mean wait h", null, 10, "- -> 10"],
  ["working GPUs %", 14, 96, "14 -> 96"],
  ["working GPUs %", 100, 90, "100 -> 90"],
  ["working GPUs %", 100, 89, "100 -> 89 WORSE"],
])("%s from %s to %s reads %s", (title, old, now, cell) => {
  const { table, marks } = compareOutcomes("drill", rows({ [title]: old }), rows({ [title]: now }));
  expect(table.split("|").at(-2).trim()).toBe(cell);
  expect(marks).toBe(cell.endsWith("WORSE") ? 1 : 0);
});

test.each([
  [3, [4, 4, 4, 4, 9], "2 -> 3 (other seeds: 4 -> 5) WORSE"],
  [3, [9, 3, 3, 3, 3], "2 -> 3 (other seeds: 4 -> 4.2)"],
  [3, [], "2 -> 3 WORSE"],
  [2, [9, 9, 9, 9, 9], "2"],
])("from 2 to %i failed jobs, and from 4 to %j with other seeds, reads %s", (now, others, cell) => {
  const failing = (count: number) => rows({ "failed jobs": count });
  const repeats = [
    others.flatMap(() => failing(4)),
    [...others.flatMap(failing), ...rows({ "failed jobs": 100 }, "another row")],
  ];
  const { table, marks, markedRows } = compareOutcomes("drill", failing(2), failing(now), repeats);
  expect(table.split("|").at(-2).trim()).toBe(cell);
  expect([marks, markedRows]).toEqual(cell.endsWith("WORSE") ? [1, ["outage"]] : [0, []]);
});

test("missing rows are an error, not a pass", () => {
  expect(() => compareOutcomes("drill", [], [])).toThrow("nothing was measured");
  expect(() => compareOutcomes("drill", rows({}), rows({}, "other"))).toThrow("different rows");
});
