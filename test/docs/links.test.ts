import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { anchorOf, readPage } from "../support/markdown.js";

const docs = join(import.meta.dirname, "../../docs");
const pages = ["../README.md", ...readdirSync(docs, { recursive: true, encoding: "utf8" })].filter(
  (name) => name.endsWith(".md"),
);

test("every link points to an existing file and heading", () => {
  const links = [...pages, "../test/bench/README.md"].flatMap(linksOf);
  expect(links.filter(({ path, anchor }) => !exists(path, anchor))).toEqual([]);
});

test("the pages in the package link only to files in the package", () => {
  const { files }: { files: string[] } = JSON.parse(
    readFileSync(join(docs, "../package.json"), "utf8"),
  );
  const isPacked = (path: string) => {
    const last = files.findLast((entry) => join("docs", path).startsWith(entry.replace("!", "")));
    return last !== undefined && !last.startsWith("!");
  };
  expect(["internals/rules/README.md", "internals/decisions/README.md"].some(isPacked)).toBe(false);
  const links = pages.filter(isPacked).flatMap(linksOf);
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ path }) => !isPacked(path))).toEqual([]);
});

/** The relative links of a page, with their paths from `docs`. */
function linksOf(page: string) {
  return [...readPage(page).text.matchAll(/\]\(([\w./-]*)(?:#([^)]*))?\)/g)].map(
    ([, file, anchor]) => ({ page, path: file ? join(dirname(page), file) : page, anchor }),
  );
}

function exists(path: string, anchor: string | undefined): boolean {
  if (!existsSync(join(docs, path))) return false;
  return !anchor || readPage(path).sections.some(({ title }) => anchorOf(title) === anchor);
}

test("the manual's first page leads to every page for users", () => {
  const linked = new Set(linksOf("README.md").map(({ path }) => path));
  const forUsers = pages.filter((page) => !/^(internals|site)\/|README/.test(page));
  expect(forUsers.filter((page) => !linked.has(page))).toEqual([]);
});
