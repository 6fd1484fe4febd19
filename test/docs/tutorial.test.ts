import { expect, test } from "vitest";
import { runExample } from "../support/run-example.js";
import { tutorialFiles } from "../support/tutorial.js";

// test/package runs all files of the tutorial, in a project that has installed the package.
test("the tutorial's placeholder exchange prints the documented effects", () => {
  const { code = "", output } = tutorialFiles().get("exchange.mjs") ?? {};
  expect(`${runExample(code).join("\n")}\n`).toBe(output);
});
