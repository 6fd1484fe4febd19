import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const dist = join(import.meta.dirname, "../../dist");
const read = (name) => readFileSync(join(dist, name), "utf8");

test("the declarations keep their doc comments, and cite no internal rule", () => {
  const names = readdirSync(dist, { recursive: true }).filter((name) => name.endsWith(".d.ts"));
  expect(names.filter((name) => /\b[A-Z]-\d\d|Source: /.test(read(name)))).toEqual([]);
  expect(read("core/contract/input.d.ts")).toContain("with all its asks and allocations. */");
});
