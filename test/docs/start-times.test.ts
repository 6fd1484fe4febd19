import { expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

test("the forecast for a shim of one's own prints what the guide shows", () => {
  const section = sectionNamed(readPage("guides/start-times.md"), "In a shim of your own");
  expect(runExample(blockIn(section, "js"))).toEqual([blockIn(section, "text").trim()]);
});
