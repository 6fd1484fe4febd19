import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";

const dist = join(import.meta.dirname, "../../dist");
const imports = new Map(
  readdirSync(dist, { recursive: true })
    .filter((name) => name.endsWith(".js"))
    .map((name) => join(dist, name))
    .map((file) => [file, importsOf(file)]),
);

/** Absolute paths of our own modules, and names of packages. */
function importsOf(file) {
  return ts
    .preProcessFile(readFileSync(file, "utf8"))
    .importedFiles.map(({ fileName }) =>
      fileName.startsWith(".") ? join(dirname(file), fileName) : fileName,
    );
}

test("no module imports one that the build has merged away", () => {
  const own = [...imports.values()].flat().filter((path) => path.startsWith(dist));
  expect(own).toContain(join(dist, "core/merged.js"));
  expect(own.filter((path) => !imports.has(path))).toEqual([]);
});

test("importing ganger loads fewer than 200 files, and no package but immer", () => {
  const loaded = new Set([join(dist, "index.js")]);
  for (const file of loaded) for (const path of imports.get(file) ?? []) loaded.add(path);
  expect([...loaded].filter((path) => !imports.has(path))).toEqual(["immer"]);
  expect(loaded.size).toBeLessThan(200);
});
