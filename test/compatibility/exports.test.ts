import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readFixture, releasesWith } from "./fixtures.js";

const root = join(import.meta.dirname, "../..");
const manifest: { exports: Record<string, { default?: string }> } = JSON.parse(
  readFileSync(join(root, "package.json"), "utf8"),
);

/** Looks up `sparse.add` or `advance` in the source of an entry point such as `ganger/host`. */
async function findExport(entry: string, name: string): Promise<unknown> {
  const built = manifest.exports[entry.replace("ganger", ".")]?.default;
  if (built === undefined) return undefined;
  const module = await import(join(root, built.replace("dist", "src").replace(/js$/, "ts")));
  return name.split(".").reduce((value, key) => value?.[key], module);
}

const listed = releasesWith("api.txt");

test.each(listed)("every runtime export of release %s still exists", async (release) => {
  const api = readFixture(release, "api.txt");
  const values = [...api.matchAll(/^value (\S+) (\S+)$/gm)];
  const lost: string[] = [];
  for (const [line, entry = "", name = ""] of values) {
    if ((await findExport(entry, name)) === undefined) lost.push(line);
  }
  expect(values.length).toBeGreaterThan(100);
  expect(lost).toEqual([]);
});
