import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { runExample } from "../support/run-example.js";

const examples = ["2f7e9ef", "bf6449f"].flatMap((release) =>
  JSON.parse(
    readFileSync(new URL(`releases/${release}/examples.json`, import.meta.url), "utf8"),
  ).map((example: Record<"page" | "code" | "output", string>) => ({ ...example, release })),
);

test.each(examples)(
  "the example of $release in $page prints the same",
  async ({ code, output }) => {
    const lines = runExample(code);
    // Some examples are asynchronous.
    await expect.poll(() => lines.length, { timeout: 100_000 }).toBeGreaterThan(0);
    expect(lines.join("\n")).toBe(output);
  },
);
