import { expect, test } from "vitest";
import type { ConfigIssue } from "../../../src/protocol/config/issue.js";
import { collector } from "../../../src/protocol/config/issue.js";
import type { Tree } from "../../../src/protocol/config/tree.js";
import { readLoneYaml, readYaml } from "../../../src/protocol/config/yaml.js";

/** A tree as plain text and lists, so that a row can show it. */
function plainOf(tree: Tree | undefined): unknown {
  if (tree === undefined) return undefined;
  if (tree.kind === "scalar") return tree.text;
  if (tree.kind === "list") return tree.items.map(plainOf);
  return Object.fromEntries(tree.fields.map(({ key, value }) => [key, plainOf(value)]));
}

/** The lines of all parts in order. */
function placesOf(tree: Tree): string[] {
  const own = tree.at === null ? [] : [`${tree.at.line}:${tree.at.column}`];
  const below = tree.kind === "map" ? tree.fields.map(({ value }) => value) : [];
  return [...own, ...(tree.kind === "list" ? tree.items : below).flatMap(placesOf)];
}

const fail = () => {
  throw new Error("there is nothing wrong with it");
};

test.each([
  ["", ""],
  ["# nothing\n", ""],
  ["a\n---\nb", "a"],
  ["--- a\n--- b", "a"],
  ["# one\n%YAML 1.2\n---\na\n...\n]]", "a"],
  ["\uFEFF# one\n---\na\n---\n]]", "a"],
  ["---\n---\na", ""],
  ["...\na", "a"],
  ["a: ---\nb: '...'", { a: "---", b: "..." }],
])("Q-31 of %j the first document is read", (text, expected) => {
  expect(plainOf(readYaml(text, fail))).toEqual(expected);
});

test("a text that should be alone is refused where the second document begins", () => {
  const issues: ConfigIssue[] = [];
  expect(plainOf(readLoneYaml("a\n...\n# b\n", fail))).toBe("a");
  expect(readLoneYaml("a\n---\nb\n", collector(issues))).toBeUndefined();
  expect(issues).toMatchObject([{ line: 2, column: 1, message: "a second document begins here" }]);
});

test("a value's position includes its quotes, brackets or block header", () => {
  const text = "a: 'x'\nb|c: |- # > |\n\n  text\nd: {e: [\"y\", q]}\nf:\r\n- >\n  z\n- g\n";
  const tree = readYaml(text, fail);
  expect(tree && placesOf(tree)).toEqual([
    "1:1",
    "1:4",
    "2:6",
    "5:4",
    "5:8",
    "5:9",
    "5:14",
    "7:1",
    "7:3",
    "9:3",
  ]);
});
