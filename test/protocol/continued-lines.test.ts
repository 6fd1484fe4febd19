import { load } from "js-yaml";
import { expect, test } from "vitest";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { withContinuedLines } from "../../src/protocol/continued-lines.js";
import { readDocuments } from "../../src/protocol/documents.js";

const texts: [string, unknown][] = [
  ['a: [\n  "x"\n]', { a: ["x"] }],
  ["a:\n  - b: {\nc: [\n1,\n\t2]\n}\n    d: 3", { a: [{ b: { c: [1, 2] }, d: 3 }] }],
  ["a:\n- - [x\ny]", { a: [[["x y"]]] }],
  ["a:\n  [\n1\n] # end", { a: [1] }],
  ['a: "x \\" \\\ny\n\nz"', { a: 'x " y\nz' }],
  ["a: 'it''s\n]'", { a: "it's ]" }],
  ["a: [ # it's ]\nit's, \"]\", http://h/#x\n]", { a: ["it's", "]", "http://h/#x"] }],
  ['"a: b": &l !!seq [\n1]\nc: *l', { "a: b": [1], c: [1] }],
  ['a: {"b":"}",\n"c":1}', { a: { b: "}", c: 1 } }],
  ["a: |\n  b: [\n\n  ]\n  it's\nc: [\n]", { a: "b: [\n\n]\nit's\n", c: [] }],
  ["a:\n- |\n  [\n  ]\n- [\n]", { a: ["[\n]\n", []] }],
  ["a:\n  |\n  [\n  ]\nb: [\n]", { a: "[\n]\n", b: [] }],
  ['a: x\n  "y\nb: [\n]', { a: 'x "y', b: [] }],
  ["a : [\n]\n'b' : |\n  [\n  ]", { a: [], b: "[\n]\n" }],
  ['"a\\"": |\n  [\n  ]\nb#c: [\n]', { 'a"': "[\n]\n", "b#c": [] }],
  ['a: [&b "]", !!str "x #",\n*b]', { a: ["]", "x #", "]"] }],
  ["a:\n- &k b: [\n]\n- &m {c: [\n]}", { a: [{ b: [] }, { c: [] }] }],
  ["? a\n: [\n]", { a: [] }],
  ["---a: |\n  [\n  ]\nb: [\n]", { "---a": "[\n]\n", b: [] }],
];

test.each(texts)("%j is read as by kubectl", (text, value) => {
  const twice = `${text}\n---\n${text}\n`;
  for (const form of [twice, `\uFEFF${twice.replaceAll("\n", "\r\n")}`])
    expect(readDocuments(form)).toEqual({ ok: true, documents: [value, value] });
});

test.each([
  ["a: [1,\nb: 2\nc: [3]", "["],
  ['a: "x\nb: 2\nc: "y"', '"'],
  ["a: 'x\nb: 2\n---\nc: y'", "'"],
  ["a: { b: [1], c: 2\nd: 3", "{"],
  ['a: { b: "x }\nd: 3', '"'],
  ['- { b: "* }\n- { b: "*" }', '"'],
])("the missing end in %j is reported at its line", (text, mark) => {
  const { message } = readDocuments(`${text.startsWith("-") ? "-" : "z:"} [\n]\n${text}`);
  expect(message).toBe(`line 3: this ${mark} is not closed`);
});

test.each([
  ['{\n "a": [\n  {"b": 1,\n  {"c": 2}\n ]\n}', "line 3: this { is not closed"],
  ['{\n "a": "x,\n "b": "y"\n}', 'line 2: this " is not closed'],
  ['{\n "a": "x"\n "b": "y"\n}', "line 3: missed comma between flow collection entries"],
])("the outer brace of %j is not blamed", (text, message) => {
  expect(readDocuments(text).message).toBe(message);
});

const queueFile = (resources) =>
  `partitions:\n- queues:\n  - name: a\n    resources:\n      ${resources}`;

test("a queue file may close a brace under its key", () => {
  const { config } = decodeConfig(queueFile("max: {vcore: 4}"));
  expect(decodeConfig(queueFile("max: {\n        vcore: 4\n      }"))).toMatchObject({
    ok: true,
    config,
  });
});

test.each([
  ["max: {\n  vcore: x\n}", 3],
  ["max: {\n  vcore: 1,,\n}", 12],
])("an error in %j has its written position", (text, column) => {
  expect(decodeConfig(queueFile(text)).issues).toMatchObject([{ line: 6, column }]);
});

test("a queue file's missing brace has its position", () => {
  expect(decodeConfig(queueFile("max: {vcore: 4\n  - name: b")).issues).toMatchObject([
    { line: 5, column: 12, message: "this { is not closed" },
  ]);
});

test.each([
  [`\`\`\`yaml\n${queueFile("max: {}")}\n\`\`\``, "remove the Markdown fence"],
  ["partitions:\n  - name:\u00a0default\n    queues: []", "replace the no-break spaces"],
])("a pasted queue file %j gets the cause of its error", (text, hint) => {
  expect(decodeConfig(text).issues).toMatchObject([{ message: expect.stringContaining(hint) }]);
});

test("of a repeated key the last counts in a manifest, and a queue file is refused", () => {
  expect(readDocuments("a: {b: 1}\na: {c: 2}").documents).toEqual([{ a: { c: 2 } }]);
  expect(decodeConfig(queueFile("max: {}\n      max: {}")).issues).toMatchObject([
    { code: "CFG_YAML" },
  ]);
});

test("thousands of brackets take two passes of the parser", () => {
  let passes = 0;
  const list = withContinuedLines("- a: [\n  ]\n".repeat(5000), (text) => {
    passes += 1;
    return load(text);
  });
  expect([list.length, passes]).toEqual([5000, 2]);
});

test("a text that indentation would make huge is refused", () => {
  expect(readDocuments(`${" ".repeat(50_000)}a: [${"\n".repeat(50_000)}]`).ok).toBe(false);
});
