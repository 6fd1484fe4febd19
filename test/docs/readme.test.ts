import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { describe, expect, test } from "vitest";
import { main } from "../../src/cli/ganger.js";
import * as host from "../../src/host/index.js";
import * as ganger from "../../src/index.js";

const readme = pageAt("README.md");

function pageAt(path: string): string {
  return readFileSync(join(import.meta.dirname, "../..", path), "utf8");
}

/** The fenced blocks of one language, in order. */
function blocks(page: string, language: string): string[] {
  const fence = new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\`$`, "gm");
  return [...page.matchAll(fence)].map((match) => match[1] ?? "");
}

describe("the README", () => {
  const [pool = "", example = ""] = blocks(readme, "ts");
  const [loop = ""] = blocks(pageAt("docs/guides/embedding.md"), "ts");

  test("its example is a gang in under 25 lines that does what its comments say", () => {
    const source = example.replace(/^import \{(.*)\} from "ganger";$/m, (_, names: string) => {
      const values = names.split(",").filter((name) => !name.includes("type "));
      return `const {${values.join(",")}} = ganger;`;
    });
    const script = ts.transpileModule(source, {
      compilerOptions: { target: ts.ScriptTarget.ES2022 },
    });
    const lines: string[] = [];
    const console = { log: (...words: unknown[]) => lines.push(words.join(" ")) };
    new Function("ganger", "console", script.outputText)(ganger, console);

    expect(lines.map((line) => line.split(" ").slice(0, 2).join(" "))).toEqual([
      "0 acceptedNode",
      "0 acceptedApplication",
      "1 updatedApplication",
      "1 newAllocation",
      "1 newAllocation",
      "2 releasedAllocations",
      "3 updatedApplication",
      "3 newAllocation",
    ]);
    expect(lines.at(-1)).toContain('"allocationKey":"real-1","nodeID":"n1"');
    expect(example.trim().split("\n").length).toBeLessThan(25);
  });

  /** What the loop leaves to its reader. */
  const own = `import type { Release, Request, SchedulerConfig } from "ganger";
    declare const config: SchedulerConfig;
    declare const requests: readonly Request[];
    declare const pods: {
      start(key: string, nodeID: string): void;
      end(releases: readonly Release[]): void;
    };`;

  test("its pool runs a gang on two machines", async () => {
    const lines: string[] = [];
    const console = { log: (...words: unknown[]) => lines.push(words.join(" ")) };
    const source = pool
      .replace(/^import .* as sleep .*$/m, "const sleep = () => new Promise(setImmediate);")
      .replace(/^import (.*) from "ganger.host";$/m, "const $1 = host;");
    const script = ts.transpileModule(`(async () => {${source}})().then(done, fail)`, {
      compilerOptions: { target: ts.ScriptTarget.ES2022 },
    });
    const run = new Function("host", "console", "done", "fail", script.outputText);
    await new Promise((done, fail) => run(host, console, done, fail));
    expect(lines).toEqual([
      "running there is room",
      "member 0 runs on m1",
      "member 1 runs on m2",
      "member 2 runs on m1",
      "member 3 runs on m2",
      "succeeded all members did their work",
    ]);
  });

  test.each([
    ["its pool", pool],
    ["its example", example],
    ["the loop of docs/guides/embedding.md", own + loop],
  ])("%s has the right types", (_, shown) => {
    const name = join(import.meta.dirname, "readme-example.ts");
    const options: ts.CompilerOptions = {
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.Preserve,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      types: ["node"],
    };
    const host = ts.createCompilerHost(options);
    const read = host.getSourceFile;
    const text = shown
      .replace('"ganger"', '"../../src/index.js"')
      .replace('"ganger/host"', '"../../src/host/index.js"');
    host.getSourceFile = (file, ...rest) =>
      file === name
        ? ts.createSourceFile(file, text, ts.ScriptTarget.ES2022)
        : read.call(host, file, ...rest);
    const program = ts.createProgram([name], options, host);
    const source = program.getSourceFile(name);
    const faults = program.getSemanticDiagnostics(source);
    expect(faults.map((fault) => ts.flattenDiagnosticMessageText(fault.messageText, "\n"))).toEqual(
      [],
    );
  });

  test("says what the first run shows, and docs/guides/simulation.md has all of it", async () => {
    let printed = "";
    const write = (text: string) => {
      printed += text;
    };
    const stderr = { write: () => undefined };
    await main(["simulate"], { stdout: { write }, stderr, now: () => 0 });
    const shown = printed.split("\n").filter((line) => !line.startsWith("timing"));
    expect(blocks(pageAt("docs/guides/simulation.md"), "text")).toContain(shown.join("\n"));

    const [, , jobs, gangs] = /^(all) +([\d,]+) +(\d+) /m.exec(printed) ?? [];
    expect(readme).toContain(`${jobs} jobs on 48 servers with 8 GPUs. ${gangs} of them are gangs`);
    expect(printed).toContain("gangs         0 timed out, 0 submitted again, 0 partly placed");
  });
});
