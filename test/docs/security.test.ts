import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fieldKeys } from "../../src/kubernetes/objects/parsing/field-keys.js";

const root = join(import.meta.dirname, "../..");
const page = readFileSync(join(root, "docs/internals/trusted-fields.md"), "utf8");
const source = ["objects", "cache", "filters", "reconcile"]
  .map((folder) => join(root, "src/kubernetes", folder))
  .flatMap((folder) =>
    readdirSync(folder, { recursive: true }).map((file) => join(folder, `${file}`)),
  )
  .filter((file) => file.endsWith(".ts"))
  .map((file) => readFileSync(file, "utf8"))
  .join("\n");
const findAll = (pattern: RegExp) => [...source.matchAll(pattern)].map(([, found]) => found);

/** Volume plugins, an image, and tags of the core. */
const notKeys =
  /^kubernetes\.io\/[a-z-]+(ebs|disk|pd|volume|provisioner)$|cinder|requiredNode|confined/;

test("the page of trusted fields lists every label and annotation that the scheduler reads", () => {
  const keys = [
    ...Object.values(fieldKeys),
    ...findAll(/"((?:ganger|[a-z0-9-]+(?:\.[a-z0-9-]+)+)\/[\w.-]+)"/g),
    ...findAll(/(?:findText\([\w.?]+, |(?:labels|annotations)(?:\?\.)?\[)"([^"]+)"/g),
  ].filter((key) => !notKeys.test(key));
  expect(keys.length).toBeGreaterThan(80);
  expect([...new Set(keys)].filter((key) => !page.includes(`\`${key}\``))).toEqual([]);
});

test("the page of trusted fields lists every kind of object that the scheduler watches", () => {
  const kinds = findAll(/\bapi\("(\w+)"/g);
  expect(kinds).toContain("Pod");
  expect(kinds.filter((kind) => !new RegExp(`\\b${kind}\\b`).test(page))).toEqual([]);
});
