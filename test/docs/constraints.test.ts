import { expect, test } from "vitest";
import { readPage } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

const [first] = readPage("guides/constraints.md").sections;

test("the example of docs/guides/constraints.md says what stands below it", () => {
  const [example, output] = first?.blocks ?? [];
  expect(runExample(example?.text ?? "")).toEqual(output?.text.trim().split("\n"));
});
