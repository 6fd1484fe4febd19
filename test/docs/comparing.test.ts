import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import { blockIn, readPage, sectionNamed, tableIn } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";

const page = readPage("guides/comparing.md");

test("the example compares two start gates", slow, () => {
  const scenario = readFileSync("src/sim/data/knavigator-gang.yaml", "utf8");
  const example = blockIn(sectionNamed(page, "From code"), "ts");
  const [printed = ""] = runExample(`const text = ${JSON.stringify(scenario)};\n${example}`);
  expect(printed).toContain("32 nodes with 256 nvidia.com/gpu, seeds 1 to 3");
  expect(printed).toMatch(/^quota .*\n^fit /m);
});

test("each setting in the table is one", () => {
  const rows = tableIn(sectionNamed(page, "Settings"));
  const settings = rows.flatMap(([cell = ""]) => {
    const [first = "", ...others] = cell.split(", ");
    const key = first.split("=")[0];
    return [first, ...others.map((word) => (word.includes("=") ? word : `${key}=${word}`))];
  });
  expect(settings.length).toBeGreaterThan(10);
  for (const setting of settings) expect(() => readRunSettings(setting)).not.toThrow();
});
