import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";
import { readPage } from "../support/markdown.js";
import { filesOfPage } from "../support/page-files.js";
import { runExample } from "../support/run-example.js";
import { costly, slow } from "../support/tiers.js";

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
const examples = [...modules, ...manual, ...programs];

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

/** Every block of code on these pages is TypeScript that Node runs as it is. */
const typeScriptPages = [
  "../README.md",
  "tutorial.md",
  "guides/embedding.md",
  "guides/job-pool.md",
  "guides/persistence.md",
  "guides/placeholder-gangs.md",
  "guides/pool-from-a-program.md",
  "guides/testing.md",
];

test.each(typeScriptPages)("%s has no code that escapes the type check", (page) => {
  const languages = readPage(page).text.match(/(?<=^ *```)\w+/gm);
  const others = ["sh", "console", "text", "json"];
  expect(new Set(languages?.filter((name) => !others.includes(name)))).toEqual(new Set(["ts"]));
});

test("all examples type-check", slow, () => {
  const files = new Map<string, { title: string; code: string }>();
  for (const [i, example] of examples.entries()) files.set(join(root, `example-${i}.ts`), example);
  expect(findTypeErrors(files, {})).toEqual([]);
});

test("the programs for Node type-check, with only the syntax that Node can erase", costly, () => {
  const files = new Map<string, { title: string; code: string }>();
  for (const [i, page] of typeScriptPages.entries()) {
    const isOneProgram = wholePages.includes(page);
    const ofPage = isOneProgram
      ? new Map([["program.ts", { code: joinBlocks(page, "ts") }]])
      : filesOfPage(page);
    for (const [name, { code }] of ofPage)
      files.set(join(root, `page-${i}`, name), { title: `${page}: ${name}`, code });
  }
  for (const name of readdirSync(join(root, "docs/examples/pool"))) {
    const path = `docs/examples/pool/${name}`;
    files.set(join(root, path), { title: path, code: read(path) });
  }
  const forNode = {
    allowImportingTsExtensions: true,
    erasableSyntaxOnly: true,
    verbatimModuleSyntax: true,
  };
  expect(findTypeErrors(files, forNode)).toEqual([]);
});

/** Checks files, which need not be on the disk, with `strict` against the source of the package. */
function findTypeErrors(
  files: ReadonlyMap<string, { title: string; code: string }>,
  moreOptions: ts.CompilerOptions,
): string[] {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.Preserve,
    paths: Object.fromEntries(modules.map(({ title, path }) => [title, [join(root, path)]])),
    lib: ["lib.es2025.d.ts"],
    strict: true,
    types: ["node"],
    ...moreOptions,
  };
  const host = ts.createCompilerHost(options);
  const folders = new Set([...files.keys()].map((path) => dirname(path)));
  host.readFile = (path) => files.get(path)?.code ?? ts.sys.readFile(path);
  host.fileExists = (path) => files.has(path) || ts.sys.fileExists(path);
  host.directoryExists = (path) => folders.has(path) || ts.sys.directoryExists(path);
  const program = ts.createProgram([...files.keys()], options, host);
  return [...files].flatMap(([path, { title }]) => {
    const file = program.getSourceFile(path);
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
      ({ messageText }) => `${title}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`,
    );
  });
}
