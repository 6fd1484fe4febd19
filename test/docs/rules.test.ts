import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { extname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { slow } from "../support/tiers.js";

const root = join(import.meta.dirname, "../..");
const folder = join(root, "docs", "internals", "rules");

/** The text of one rule. */
interface Entry {
  readonly id: string;
  readonly page: string;
  readonly text: string;
}

const rule = /\b([ABCGIKLQSX])-(\d{2,3})[a-z]?\b/g;
const rangeOfRules = /\b([ABCGIKLQSX])-(\d{2,3}) to \1-(\d{2,3})\b/g;

const pages = readdirSync(folder).filter((page) => page !== "README.md");
const entries = pages.flatMap(entriesOf);
const written = ["src", "test", "docs"].flatMap((name) => listFiles(join(root, name)));
const tests = listFiles(join(root, "test")).filter((file) => file !== import.meta.filename);

test("each rule that is cited anywhere has an entry in docs/internals/rules", slow, () => {
  const known = new Set(entries.map(({ id }) => id));
  const unknown = written.flatMap((file) =>
    idsIn(readFileSync(file, "utf8"))
      .filter((id) => !known.has(id))
      .map((id) => `${id} in ${relative(root, file)}`),
  );
  expect(unknown).toEqual([]);
});

test("each has one entry, and they ascend on their page", () => {
  const ids = entries.map(({ id }) => id);
  expect(ids.filter((id, index) => ids.indexOf(id) !== index)).toEqual([]);
  for (const page of pages) {
    const listed = entries.filter((entry) => entry.page === page).map(({ id }) => id);
    expect(listed).toEqual([...listed].sort(byNumber));
  }
});

test("each is named by a test", () => {
  const named = new Set(tests.flatMap((file) => namedIn(readFileSync(file, "utf8"))));
  expect(entries.map(({ id }) => id).filter((id) => !named.has(id))).toEqual([]);
});

test("comments in the source state the fact, and cite no rule", () => {
  const citing = listFiles(join(root, "src")).flatMap((file) =>
    (readFileSync(file, "utf8").match(/(?:\/\/|\*).*\b[ABCGIKLQSX]-\d{2,3}/g) ?? []).map(
      (comment) => `${relative(root, file)}: ${comment}`,
    ),
  );
  expect(citing).toEqual([]);
});

test("comments and stories cite rules in no other shape", () => {
  const other =
    /(?<![\w.-])[CDST]\d{1,2}\b(?![-.\w])|\b(?:gang|cycle|design)\.md\b|\bqueues\.md Q-/;
  const cited = written.flatMap((file) =>
    [...readFileSync(file, "utf8").matchAll(/^ *(?:\/?\*|\/\/|#) .*$/gm)]
      .filter(([line]) => extname(file) !== ".md" && other.test(line))
      .map(([line]) => `${relative(root, file)}: ${line.trim()}`),
  );
  expect(cited).toEqual([]);
});

test("the source refers only to existing documents", slow, () => {
  const named = listFiles(join(root, "src")).flatMap((file) =>
    [...readFileSync(file, "utf8").matchAll(/[\w./-]+\.md\b/g)].map(([name]) => [file, name]),
  );
  expect(named.filter(([, name = ""]) => !existsSync(join(root, name)))).toEqual([]);
});

test("a rule's table has at most eight lines", () => {
  const long = entries.filter(({ text }) => (text.match(/^ *\|/gm) ?? []).length > 8);
  expect(long.map(({ id }) => id)).toEqual([]);
});

test("the first page leads to all others, and no link leads nowhere", () => {
  const links = (page: string) =>
    [...readFileSync(join(folder, page), "utf8").matchAll(/\]\(([^)#]+)/g)].map(
      ([, target = ""]) => target,
    );
  expect(pages.filter((page) => !links("README.md").includes(page))).toEqual([]);
  for (const page of ["README.md", ...pages]) {
    expect(links(page).filter((target) => !existsSync(join(folder, target)))).toEqual([]);
  }
});

function entriesOf(page: string): Entry[] {
  const items = readFileSync(join(folder, page), "utf8").split(/^(?=- |#)/m);
  return items.flatMap((text) => {
    const id = /^- \*\*(.+?)\*\* /.exec(text)?.[1];
    return id === undefined ? [] : [{ id, page, text }];
  });
}

function idsIn(text: string): string[] {
  return [...new Set([...text.matchAll(rule)].map(([id]) => id))];
}

/** The ids in a text; `Q-02 to Q-05` names those between as well. */
function namedIn(text: string): string[] {
  const between = [...text.matchAll(rangeOfRules)].flatMap(([, letter, first, last]) =>
    entries
      .map(({ id }) => id)
      .filter((id) => id[0] === letter && numberOf(id) > Number(first))
      .filter((id) => numberOf(id) < Number(last)),
  );
  return [...idsIn(text), ...between];
}

function numberOf(id: string): number {
  return Number.parseInt(id.slice(2), 10);
}

/** By letter, then by number: `G-41` before `G-41s` before `G-42`. */
function byNumber(a: string, b: string): number {
  const [letter, other] = [a.charCodeAt(0), b.charCodeAt(0)];
  return letter - other || numberOf(a) - numberOf(b) || (a < b ? -1 : 1);
}

function listFiles(path: string): string[] {
  if (statSync(path).isDirectory()) {
    return readdirSync(path).flatMap((name) => listFiles(join(path, name)));
  }
  return [".json", ".md", ".mjs", ".ts", ".txt"].includes(extname(path)) ? [path] : [];
}
