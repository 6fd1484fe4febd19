import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { programs, sizesOf } from "../browser/sizes.js";

const page = readFileSync(new URL("../../docs/reference/performance.md", import.meta.url), "utf8");
const rows = [...page.split("## Bundle size")[1].matchAll(/\| (\d+) \| (\d+) \|/g)];

test.each(programs)("the manual states the size of %s", async (program) => {
  const stated = rows[programs.indexOf(program)].slice(1).map(Number);
  for (const [i, size] of (await sizesOf(program)).entries())
    expect(Math.abs(size - stated[i])).toBeLessThanOrEqual(Math.max(1, size * 0.02));
});
