import { expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

const page = readPage("guides/dry-runs.md");

test.each(["Dry runs", "Start estimates"])(
  "%s: the example prints the documented output",
  (title) => {
    const section = sectionNamed(page, title);
    const said = runExample(blockIn(section, "ts"));
    expect(said).toEqual(blockIn(section, "text").trim().split("\n"));
  },
);
