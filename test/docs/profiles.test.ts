import { expect, test } from "vitest";
import { createState, defaultTiming } from "../../src/index.js";
import { aConfig } from "../../src/testing/index.js";
import { readPage, sectionNamed, tableIn } from "../support/markdown.js";

const rowsOf = (title: string) => tableIn(sectionNamed(readPage("reference/profiles.md"), title));

test.each([
  ["classic", 1],
  ["modern", 2],
  ["batch", 3],
] as const)("B-01 the options of %s are as documented", (profile, column) => {
  const { choices } = createState({ config: aConfig(), profile }).profile;
  const actual = Object.entries(choices).map(([name, value]) => `${name} ${value}`);
  const documented = rowsOf("Options").map((row) => `${row[0]} ${row[column] || row[2]}`);
  const enabled = (options: string[]) => options.filter((each) => !each.endsWith(" false")).sort();
  expect(enabled(documented)).toEqual(enabled(actual));
});

test("every delay is documented", () => {
  expect(new Set(rowsOf("Delays").map(([name]) => name))).toEqual(
    new Set(Object.keys(defaultTiming)),
  );
});
