import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, test } from "vitest";
import config from "../../.vitepress/config.mjs";
import { loadLocalSearchIndex } from "../../.vitepress/node_modules/vitepress/dist/client/theme-default/support/local-search.js";
import { readPage } from "../support/markdown.js";

// The index is loaded with the function and the options that the browser uses.
const { miniSearch } = config.themeConfig.search.options;
const [indexFile] = globSync("docs/site/assets/chunks/@localSearchIndex*.js");
const index = loadLocalSearchIndex((await import(resolve(indexFile))).default, miniSearch);

test("the search finds the page of every word in a heading", () => {
  const pages = globSync("{tutorial.md,{concepts,guides,reference}/*.md}", { cwd: "docs" });
  const words = pages.flatMap((page) =>
    readPage(page).sections.flatMap(({ title }) =>
      (title.match(/[\p{L}\p{N}]+/gu) ?? []).map((word) => ({ page, word })),
    ),
  );
  const missed = words.filter(({ page, word }) => {
    const hits = index.search(word);
    const isFiller = miniSearch.options.processTerm(word) === null;
    return !isFiller && !hits.some(({ id }) => id.includes(page.replace(/md$/, "html")));
  });
  expect(words.length).toBeGreaterThan(1000);
  expect(missed).toEqual([]);
});

test("each page of the API reference links to the manual", () => {
  const targets = globSync("docs/site/api/**/*.html").map((file) => {
    const [, link = ""] = /href="([^"]*)"[^>]*>Manual</.exec(readFileSync(file, "utf8")) ?? [];
    return join(dirname(file), link);
  });
  expect(new Set(targets)).toEqual(new Set(["docs/site/index.html"]));
});
