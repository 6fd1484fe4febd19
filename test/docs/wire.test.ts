import { expect, test, vi } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

const page = readPage("reference/wire.md");
const [first] = page.sections;

test("the example of docs/reference/wire.md says what stands below it", () => {
  const [example, output] = first?.blocks ?? [];
  expect(runExample(example?.text ?? "")).toEqual(output?.text.trim().split("\n"));
});

test("Q-126 the groups of a user are found on a machine that knows its users", async () => {
  const lines = runExample(blockIn(sectionNamed(page, "Groups of a user"), "ts"));
  await vi.waitFor(() => expect(lines).toEqual([expect.stringMatching(/^root is in [1-9]/)]), 9000);
});
