import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { filterProblems } from "@arethetypeswrong/core/problems";
import { publint } from "publint";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { filesOfPage } from "../support/page-files.js";
import { type Installed, install } from "./install.js";
import { addRuntimes, startWorkerd, traceOn } from "./runtimes.js";

/** Made of an optional package, and good for nothing without it. */
const arbitraries = "ganger/testing/arbitraries";
const tsc = createRequire(import.meta.url).resolve("typescript/bin/tsc");

let installed: Installed;
beforeAll(() => {
  installed = install();
});
afterAll(() => installed?.remove());

test("publint has nothing to say", async () => {
  const tarball = new Uint8Array(installed.tarball).buffer;
  const { messages } = await publint({ pack: { tarball } });
  expect(messages).toEqual([]);
});

/**
 * There are ES modules alone, so by design neither `require` nor the resolution of Node 10 finds
 * types. What counts is what an `import` finds, in Node (node16 and nodenext) and in a bundler.
 */
test("attw has nothing to say of any module", async () => {
  const analysis = await checkPackage(createPackageFromTarballData(installed.tarball));
  if (!analysis.types) throw new Error("the package has no types");
  const typed = Object.values(analysis.entrypoints).filter(({ hasTypes }) => hasTypes);
  expect(typed.length).toBe(installed.modules.length);
  for (const resolutionKind of ["node16-esm", "bundler"] as const) {
    expect(filterProblems(analysis, { resolutionKind })).toEqual([]);
  }
});

test.each([
  { module: "node16", moduleResolution: "node16" },
  { module: "nodenext", moduleResolution: "nodenext" },
  { module: "preserve", moduleResolution: "bundler" },
])("each module compiles with module $module, without optional packages", (options) => {
  expect(compile(modulesForAll(), { ...options, types: ["node"] })).toBe("");
});

test("what runs in a browser compiles without the types of Node", () => {
  const modules = ["ganger", "ganger/config", "ganger/constraints", "ganger/protocol"];
  const options = { module: "preserve", lib: ["es2022", "dom"], types: [] };
  expect(compile(modules, options)).toBe("");
});

test("the tutorial's programs type-check, print what it shows, and pass their tests", () => {
  const files = filesOfPage("tutorial.md");
  const folder = join(installed.folder, "tutorial");
  mkdirSync(folder);
  for (const [name, { code }] of files) writeFileSync(join(folder, name), code);
  const tsconfig = blockIn(sectionNamed(readPage("tutorial.md"), "Install"), "json");
  writeFileSync(join(folder, "tsconfig.json"), tsconfig);
  const node = (...words: string[]) =>
    spawnSync(process.execPath, words, { cwd: folder, encoding: "utf8" });
  expect(node(tsc)).toMatchObject({ status: 0, stdout: "" });
  for (const name of ["exchange.ts", "main.ts"])
    expect(node(name)).toMatchObject({ status: 0, stderr: "", stdout: files.get(name)?.output });
  expect(node("--test", "--test-reporter=tap").stdout).toContain("# pass 2\n# fail 0\n");
});

test("Node runs the README's program as it is", () => {
  const [{ code, output }] = filesOfPage("../README.md").values();
  expect(runTypeScript(code)).toBe(output);
});

test("the first program of docs/guides/job-pool.md runs its job", () => {
  const [{ code }] = filesOfPage("guides/job-pool.md").values();
  const printed = runTypeScript(code);
  expect(printed.match(/^member \d runs train\.sh on m[12]$/gm)).toHaveLength(4);
  expect(printed).toContain("succeeded all members succeeded");
});

test("each module can be imported without optional packages", () => {
  const script = modulesForAll()
    .map((name) => `await import("${name}");`)
    .join("\n");
  const node = ["--input-type=module", "--eval", script];
  expect(spawnSync(process.execPath, node, { cwd: installed.folder, encoding: "utf8" })).toEqual(
    expect.objectContaining({ status: 0, stderr: "" }),
  );
});

test("the example of docs/guides/reports.md writes a page", () => {
  const page = readFileSync("docs/guides/reports.md", "utf8");
  const [, example = ""] = /```ts\n(.*?)```/s.exec(page) ?? [];
  const job = [1, 0, 0, 60, 1, -1, -1, 1, -1, -1, 1, 7, -1, -1, -1, -1, -1, -1];
  writeFileSync(join(installed.folder, "jobs.swf"), `; MaxNodes: 1\n${job.join(" ")}\n`);
  writeFileSync(join(installed.folder, "report.js"), example);
  const { status, stderr } = spawnSync(process.execPath, ["report.js"], {
    cwd: installed.folder,
    encoding: "utf8",
  });
  expect([status, stderr]).toEqual([0, ""]);
  expect(readFileSync(join(installed.folder, "run.html"), "utf8")).toContain("<!doctype html>");
});

test("the installed command writes the playground with its script", () => {
  const command = join(installed.folder, "node_modules/.bin/ganger");
  expect(spawnSync(command, ["playground"], { cwd: installed.folder }).status).toBe(0);
  expect(readFileSync(join(installed.folder, "playground.html"), "utf8")).toContain("new Worker(");
});

test("the installed command writes the report of a built-in workload", () => {
  const command = join(installed.folder, "node_modules/.bin/ganger");
  const args = ["simulate", "--report", "built-in.html"];
  expect(spawnSync(command, args, { cwd: installed.folder }).status).toBe(0);
  expect(readFileSync(join(installed.folder, "built-in.html"), "utf8")).toContain(
    "<!doctype html>",
  );
});

/** Runs a program with Node in the project, and returns what it prints. */
function runTypeScript(code: string): string {
  writeFileSync(join(installed.folder, "example.ts"), code);
  const options = { cwd: installed.folder, encoding: "utf8", timeout: 100_000 } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ["example.ts"], options);
  expect([status, stderr]).toEqual([0, ""]);
  return stdout;
}

/** Runs and type-checks the program below a heading of the embedding guide. */
function runEmbedded(heading: string): string[] {
  const code = blockIn(sectionNamed(readPage("guides/embedding.md"), heading), "ts");
  const printed = runTypeScript(code);
  expect(compile(["./example.js"], { module: "nodenext", types: ["node"] })).toBe("");
  return printed.trimEnd().split("\n");
}

test("the service of docs/guides/embedding.md is updated without a gap, beside two gangs", () => {
  expect(runEmbedded("A service beside training gangs")).toEqual([
    ...["a-v1 serves", "b-v1 serves"],
    ...["a-v2 serves", "a-v1 cancelled", "b-v2 serves", "b-v1 cancelled"],
    ...["small succeeded", "large succeeded"],
  ]);
});

test("the shim of docs/guides/embedding.md compiles, runs its gangs and exits by itself", () => {
  // It runs in real time, so on a slow machine the node loss may hit either gang.
  expect(runEmbedded("A shim for child processes")).toEqual(
    expect.arrayContaining(["sweep requeued", "train succeeded", "sweep succeeded"]),
  );
});

describe("other runtimes", () => {
  let expected: string;
  beforeAll(async () => {
    await addRuntimes(installed.folder);
    expected = traceOn(process.execPath, installed.folder);
    expect(expected).toContain("PREEMPTED_BY_SCHEDULER");
  });

  test("Bun gives the same trace", () => {
    const path = resolve(installed.folder, "node_modules/.bin/bun");
    expect(traceOn(path, installed.folder) === expected).toBe(true);
  });

  test("workerd gives the same trace, and the example's store passes checkStore", async () => {
    const { request } = await startWorkerd(installed.folder);
    expect((await (await request("/trace")).text()).trimEnd() === expected).toBe(true);
    expect(await (await request("/check")).json()).toEqual([]);
  });

  test("the Durable Object example schedules, and survives a kill", async () => {
    const first = await startWorkerd(installed.folder);
    await first.request("/machines", "POST", { name: "m1", capacity: { gpu: 8 } });
    for (const id of ["a", "b"])
      await first.request("/jobs", "POST", { id, members: 2, each: { gpu: 4 } });
    expect((await first.request("/jobs", "POST", { id: "c" })).status).toBe(400);
    await first.kill();
    const { request } = await startWorkerd(installed.folder);
    expect(await (await request("/")).json()).toEqual({ "a/0": "m1", "a/1": "m1" });
    expect(await (await request("/jobs/a", "DELETE")).json()).toEqual({ "b/0": "m1", "b/1": "m1" });
  });
});

function modulesForAll(): readonly string[] {
  return installed.modules.filter((name) => name !== arbitraries);
}

/** What the compiler complains of, in a program that imports these modules. */
function compile(modules: readonly string[], options: object): string {
  const { folder } = installed;
  const imports = modules.map((name, at) => `export * as module${at} from "${name}";\n`);
  writeFileSync(join(folder, "program.ts"), imports.join(""));
  const compilerOptions = {
    ...{ target: "es2022", lib: ["es2022"], strict: true, skipLibCheck: false, noEmit: true },
    ...options,
  };
  const project = { compilerOptions, files: ["program.ts"] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(project));
  const { stdout, error } = spawnSync(process.execPath, [tsc], { cwd: folder, encoding: "utf8" });
  if (error !== undefined) throw error;
  return stdout;
}
