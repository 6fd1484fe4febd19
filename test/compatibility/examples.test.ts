import { expect, test } from "vitest";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";
import { readFixture, releasesWith } from "./fixtures.js";

type Example = Record<"release" | "page" | "code" | "output", string>;

const all: Example[] = releasesWith("examples.json").flatMap((release) =>
  JSON.parse(readFixture(release, "examples.json")).map((each: Example) => ({ ...each, release })),
);
/** An example that several releases share runs once. */
const examples = all.filter(
  (each) => each === all.find(({ code, output }) => code === each.code && output === each.output),
);

test.each(examples)(
  "the example of $release in $page prints the same",
  slow,
  async ({ code, output }) => {
    const lines = runExample(code);
    // Some examples are asynchronous.
    await expect.poll(() => lines.length, { timeout: 100_000 }).toBeGreaterThan(0);
    expect(lines.join("\n")).toBe(output);
  },
);
