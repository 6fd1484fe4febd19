import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { runExample } from "../support/run-example.js";

const examples: readonly Record<"page" | "code" | "output", string>[] = JSON.parse(
  readFileSync(new URL("releases/2f7e9ef/examples.json", import.meta.url), "utf8"),
);

test.each(examples)("the example of 2f7e9ef in $page prints the same", async ({ code, output }) => {
  const lines = runExample(code);
  // Some examples are asynchronous.
  await expect.poll(() => lines.length, { timeout: 100_000 }).toBeGreaterThan(0);
  expect(lines.join("\n")).toBe(output);
});
