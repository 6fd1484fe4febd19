import { expect, test } from "vitest";
import { filesOfPage } from "../support/page-files.js";
import { runExample } from "../support/run-example.js";

// test/package runs all files of the tutorial, in a project that has installed the package.
test("the tutorial's placeholder exchange prints the documented effects", () => {
  const { code = "", output } = filesOfPage("tutorial.md").get("exchange.ts") ?? {};
  expect(`${runExample(code).join("\n")}\n`).toBe(output);
});
