import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { anchorOf, readPage } from "../support/markdown.js";

const docs = join(import.meta.dirname, "../../docs");
const pages = ["../README.md", ...readdirSync(docs, { recursive: true, encoding: "utf8" })].filter(
  (name) => name.endsWith(".md"),
);

test("every link points to an existing file and heading", () => {
  const broken = pages.flatMap((page) =>
    [...readPage(page).text.matchAll(/\]\(([\w./-]*)(?:#([^)]*))?\)/g)]
      .filter(([, file, anchor]) => !exists(file ? join(dirname(page), file) : page, anchor))
      .map(([link]) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

function exists(path: string, anchor: string | undefined): boolean {
  if (!existsSync(join(docs, path))) return false;
  return !anchor || readPage(path).sections.some(({ title }) => anchorOf(title) === anchor);
}
