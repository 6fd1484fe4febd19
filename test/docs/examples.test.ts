import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";
import { readPage } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";

const root = join(import.meta.dirname, "../..");
const read = (path: string) => readFileSync(join(root, path), "utf8");

const entryPoints: readonly string[] = JSON.parse(read("typedoc.json")).entryPoints;
/** The example of each entry point. Its expected output is in trailing comments. */
const modules = entryPoints.map((path) => {
  const text = read(path).replaceAll(/^ \* ?/gm, "");
  const code = /^```ts\n(.*?)^```/ms.exec(text)?.[1] ?? "";
  const output = code.match(/(?<=; \/\/ ).*/g)?.join("\n");
  return { title: /@module (.*)/.exec(text)?.[1] ?? "", path, code, output };
});

/** The blocks of each of these pages form one program. */
const wholePages = [
  "guides/placeholder-gangs.md",
  "guides/scheduling-policies.md",
  "concepts/state.md",
];
const concepts = readdirSync(join(root, "docs/concepts")).map((name) => `concepts/${name}`);
const guides = ["embedding", "node-filters", "simulation", "surviving-faults"].map(
  (name) => `guides/${name}.md`,
);
/** The examples of the manual. The expected output is in the text block after each. */
const manual = [
  "internals/planner.md",
  "reference/wire.md",
  ...guides,
  ...concepts.filter((page) => !wholePages.includes(page)),
].flatMap((page) =>
  readPage(page).sections.flatMap(({ title, blocks }) =>
    blocks.flatMap(({ language, text: code }, index) => {
      const next = blocks[index + 1];
      const output = next?.language === "text" ? next.text.trimEnd() : undefined;
      return language === "ts" && output ? [{ title: `${page}: ${title}`, code, output }] : [];
    }),
  ),
);
/** Only type-checked here: testing.test.ts waits for their asynchronous output. */
const shims = readPage("guides/testing.md").sections.flatMap(({ title, blocks }) =>
  blocks
    .filter(({ language }) => language === "ts")
    .map(({ text: code }) => ({ title: `guides/testing.md: ${title}`, code, output: undefined })),
);
const joinBlocks = (page: string, language: string) =>
  readPage(page)
    .sections.flatMap(({ blocks }) => blocks.filter((block) => block.language === language))
    .map(({ text }) => text.trimEnd())
    .join("\n");
const programs = wholePages.map((title) => ({
  title,
  code: joinBlocks(title, "ts"),
  output: joinBlocks(title, "text"),
}));
const examples = [...modules, ...manual, ...shims, ...programs];

test("every entry point is in the API reference, with an example", () => {
  const exported = Object.keys(JSON.parse(read("package.json")).exports)
    .filter((path) => !path.endsWith(".json"))
    .map((path) => `ganger${path.slice(1)}`);
  expect(modules.filter(({ code }) => code !== "").map(({ title }) => title)).toEqual(exported);
});

test.each(examples.filter(({ output }) => output !== undefined))(
  "$title",
  async ({ code, output }) => {
    const lines = runExample(code);
    await expect.poll(() => lines.join("\n"), { timeout: 10_000 }).toBe(output);
  },
);

test("all examples type-check", slow, () => {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.Preserve,
    paths: Object.fromEntries(modules.map(({ title, path }) => [title, [join(root, path)]])),
    lib: ["lib.es2025.d.ts"],
    strict: true,
    types: ["node"],
  };
  const files = new Map(examples.map((example, i) => [join(root, `example-${i}.ts`), example]));
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => files.get(path)?.code ?? ts.sys.readFile(path);
  const program = ts.createProgram([...files.keys()], options, host);
  const errors = [...files].flatMap(([path, { title }]) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(path))
      .map(({ messageText }) => `${title}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`),
  );
  expect(errors).toEqual([]);
});
