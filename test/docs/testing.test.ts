import { expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";

const page = readPage("guides/testing.md");

test.each(["A job pool", "Conformance check", "Fake pods", "Property tests"])(
  "%s: the example prints the documented output",
  slow,
  async (title) => {
    const section = sectionNamed(page, title);
    const said = runExample(blockIn(section, "ts"));
    const lines = blockIn(section, "text").trim().split("\n");
    // checkHost is asynchronous.
    await expect.poll(() => said.length, { timeout: 110_000 }).toBe(lines.length);
    expect(said).toEqual(lines);
  },
);
