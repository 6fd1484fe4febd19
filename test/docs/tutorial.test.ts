import ts from "typescript";
import { expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";
import { tutorialFiles } from "../support/tutorial.js";

// test/package runs all files of the tutorial, in a project that has installed the package.
test("the tutorial's placeholder exchange prints the documented effects", () => {
  const { code = "", output } = tutorialFiles().get("exchange.mjs") ?? {};
  expect(`${runExample(code).join("\n")}\n`).toBe(output);
});

test("the shim in TypeScript is the tutorial's, apart from its types", () => {
  const connectIn = (code: string) => {
    const compilerOptions = { target: ts.ScriptTarget.ES2022 };
    const { outputText } = ts.transpileModule(code, { compilerOptions });
    return /function connect.*?^}/ms.exec(outputText)?.[0];
  };
  const typed = blockIn(sectionNamed(readPage("guides/testing.md"), "A shim that passes"), "ts");
  expect(connectIn(typed)).toContain("listAllocations");
  expect(connectIn(typed)).toBe(connectIn(tutorialFiles().get("shim.mjs")?.code ?? ""));
});
